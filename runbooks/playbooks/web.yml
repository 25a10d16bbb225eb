# Configures the web servers.
- name: Web servers
  hosts: web
  become: true
  roles:
    - web
