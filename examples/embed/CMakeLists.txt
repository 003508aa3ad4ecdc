# SPDX-License-Identifier: MIT
# A program that links an installed libdtss: cmake -B build && cmake --build build
cmake_minimum_required(VERSION 3.16)
project(hello C)
find_package(dtss 0.4 REQUIRED COMPONENTS app)
add_executable(hello hello.c)
target_link_libraries(hello dtss::app)
