# SPDX-License-Identifier: MIT
"""While they are imported, Toil's tests would ask the metadata service of EC2 whether they run there."""
import os

import toil.lib.aws

os.environ.update(AWS_EC2_METADATA_DISABLED="true", TOIL_SKIP_ONLINE="True")
toil.lib.aws.running_on_ec2 = lambda: False
