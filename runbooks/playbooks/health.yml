# Checks disk space and memory. Makes no changes.
- name: Health
  hosts: all
  tasks:
    - name: Check free disk space
      ansible.builtin.assert:
        that: item.size_available > 0.1 * item.size_total
        fail_msg: "{{ item.mount }} is {{ (100 - 100 * item.size_available / item.size_total) | round | int }}% full"
        quiet: true
      loop: "{{ ansible_mounts | selectattr('size_total', 'gt', 0) | list }}"
      loop_control:
        label: "{{ item.mount }}"
    - name: Check free memory
      ansible.builtin.assert:
        that: ansible_memfree_mb + ansible_memory_mb.nocache.free > 64
        quiet: true
