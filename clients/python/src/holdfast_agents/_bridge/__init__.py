"""The child process `holdfast bridge`: its pipes, requests and replies."""
