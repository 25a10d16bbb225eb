# Manages user accounts. In a real project, define the list in group_vars.
- name: Accounts
  hosts: all
  become: true
  vars:
    accounts: [{name: ann, state: present}]
  tasks:
    - name: Create the operators group
      ansible.builtin.group: {name: operators}
    - name: Create or remove accounts
      ansible.builtin.user:
        name: "{{ item.name }}"
        state: "{{ item.state }}"
        groups: operators
        append: true
      loop: "{{ accounts }}"
