# shellcheck shell=bash
ln -s "$REPOSITORY/Samples" Samples
