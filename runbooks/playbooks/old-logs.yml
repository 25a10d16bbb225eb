# Deletes logs that are older than `days`, and reports how much space was freed.
- name: Old logs
  hosts: all
  vars:
    days: 7
    folder: /data/logs
  tasks:
    - name: Find old logs
      ansible.builtin.find:
        paths: "{{ folder }}"
        patterns: "*.log.*"
        age: "{{ days }}d"
      register: old
    - name: Delete old logs
      ansible.builtin.file:
        path: "{{ item.path }}"
        state: absent
      loop: "{{ old.files }}"
      loop_control:
        label: "{{ item.path }}"
    - name: Report freed space
      ansible.builtin.debug:
        msg: "{{ old.files | map(attribute='size') | sum | human_readable }} freed"
