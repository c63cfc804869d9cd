"""The program `holdfast` starts a warm process as this module."""

from ._warm.host import main

if __name__ == "__main__":
    main()
