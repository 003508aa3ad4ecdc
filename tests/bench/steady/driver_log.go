// SPDX-License-Identifier: MIT

// This part of the Go driver is separate because release 0.9, which driver.go also measures, has no logs.
package main

import "dtss"

func init() { logLine = dtss.Log }
