# SPDX-License-Identifier: MIT
# A program that links an installed libdtss: meson setup build && ninja -C build
project('hello', 'c')
executable('hello', 'hello.c', dependencies: dependency('libdtss-app', version: '>=0.4'))
