# Sets the message that users see when they log in.
- name: Login notice
  hosts: all
  become: true
  vars:
    notice: ""
  tasks:
    - name: Write /etc/motd
      ansible.builtin.copy:
        dest: /etc/motd
        content: |
          {{ inventory_hostname }}, one of {{ ansible_play_hosts_all | length }} hosts of {{ site }}
          {{ notice }}
        mode: "0644"
