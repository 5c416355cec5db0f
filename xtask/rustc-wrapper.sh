#!/bin/sh
# Compiles binaries and tests without optimisation, whatever the profile says for their package. Cargo has no
# setting for that. They spend their time in the libraries, and optimising them would take minutes.
case " $* " in
*" --test "* | *" --crate-type bin "*) exec "$@" -C opt-level=0 ;;
*) exec "$@" ;;
esac
