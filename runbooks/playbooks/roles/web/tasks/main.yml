- name: Write the configuration
  ansible.builtin.template:
    src: web.conf.j2
    dest: /etc/web/web.conf
    owner: deploy
    mode: "0644"
    backup: true
  notify: Restart the web server

- name: Restart if the configuration changed
  ansible.builtin.meta: flush_handlers

- name: Wait for the web server
  ansible.builtin.wait_for:
    port: "{{ web_port }}"
    timeout: 20
