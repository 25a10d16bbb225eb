using Cavra.Actors.Sessions;

namespace Cavra.Actors.Importers.Tests.Ansible;

public sealed class AnsibleImportTests
{
    [Fact]
    public void Import_Playbook_MapsAllFields()
    {
        var imported = LoadedImport.FromSource("""
            ---
            - name: Configure web
              hosts: web
              gather_facts: false
              serial: [1, 25%]
              max_fail_percentage: 30
              vars: {port: 8080, greeting: "hello world"}
              tasks:
              - name: Settings
                copy: {dest: /etc/web.conf, content: "port {{ port }}\ntext '{{ greeting }}'\n", mode: "0644"}
                ignore_errors: true
              - name: Look
                command: cat /etc/web.conf
                changed_when: false
            """);

        var runbook = imported.Runbook;
        runbook.Title.ShouldBe("Configure web");
        runbook.Inputs.Select(i => (i.Name, i.Default)).ShouldBe([("port", "8080"), ("greeting", "hello world")]);
        runbook.Steps.Select(s => (s.Name, Selector: s.Hosts[0], s.OnFailure, s.Idempotent))
            .ShouldBe([("Settings", "group=web", OnFailure.Continue, false), ("Look", "group=web", null, true)]);
        runbook.Steps[0].Wave!.Rollout.ToString().ShouldBe("RolloutRule { AtOnce = 25%, StopAfter = 30%, Canary = 1 }");
        imported
            .GetCommandText(0)
            .ShouldBe("printf %s 'port '{{inputs.port}}'\ntext '\\'{{inputs.greeting}}\\''\n' > /etc/web.conf &&\nchmod 0644 /etc/web.conf");
        imported.GetCommandText(1).ShouldBe("cat /etc/web.conf");
        imported.Missing.ShouldBeEmpty();
    }

    [Fact]
    public void Import_RegisteredVariable_SuggestsAValidStepReference()
    {
        var imported = ImportedRunbook.FromSourceFile("site.yml", """
            - hosts: web
              tasks:
              - {name: List, command: ls, register: listing}
              - {name: Print, command: "echo {{ listing }}"}
            """);

        string.Join('\n', imported.MissingParts).ShouldContain("then use {{steps.ID.NAME}}");
    }

    [Theory]
    [InlineData("command: ls -l /x chdir=/srv", "cd /srv || exit 1\nls -l /x")]
    [InlineData("command: {argv: [echo, a b]}", "echo a b")]
    [InlineData("shell: ls | wc -l", "ls | wc -l")]
    [InlineData("service: name=nginx state=restarted", "service nginx restart")]
    [InlineData("ansible.builtin.systemd: {name: nginx, state: started, enabled: yes}", "systemctl enable nginx &&\nsystemctl start nginx")]
    [InlineData("file: {path: /srv/a b, state: directory, owner: root, group: adm}", "mkdir -p '/srv/a b' &&\nchown root:adm '/srv/a b'")]
    [InlineData("file: path=/tmp/x state=absent", "rm -rf /tmp/x")]
    [InlineData("uri: {url: 'http://web-1/health'}", "curl -fsSL http://web-1/health")]
    [InlineData("apt: {name: [nginx, curl], state: present}", "DEBIAN_FRONTEND=noninteractive apt-get install -y --no-upgrade nginx curl")]
    [InlineData("apt: {name: [nginx, curl=8.1], state: present}",
        "DEBIAN_FRONTEND=noninteractive apt-get install -y --no-upgrade nginx && DEBIAN_FRONTEND=noninteractive apt-get install -y curl=8.1")]
    [InlineData("yum: name=nginx", "rpm -q nginx >/dev/null || yum install -y nginx")]
    [InlineData("uri: {url: 'http://web-1/flush', body: all}", "curl -fsSL -X GET --data-raw all http://web-1/flush")]
    [InlineData("uri: {url: 'http://web-1/flush', method: POST, body: all}", "curl -fsS -X POST --data-raw all http://web-1/flush")]
    [InlineData("file: path=~/old state=absent", "rm -rf ~/old")]
    [InlineData("command: ls $HOME/old", "ls ~/old")]
    [InlineData("dnf: name=nginx state=absent", "yum remove -y nginx")]
    [InlineData("apt: {name: nginx, state: latest, update_cache: yes, cache_valid_time: 3600}",
        "apt-get update && DEBIAN_FRONTEND=noninteractive apt-get install -y nginx")]
    [InlineData("yum: {name: nginx, state: latest}", "yum install -y nginx && yum update -y nginx")]
    [InlineData("apt: upgrade=dist update_cache=yes", "apt-get update && DEBIAN_FRONTEND=noninteractive apt-get dist-upgrade -y")]
    [InlineData("dnf: {name: '*', state: latest}", "yum update -y")]
    [InlineData("get_url: {url: 'https://web-1/a.tgz', dest: /tmp/a.tgz, mode: '0600'}",
        "curl -fsSL -o /tmp/a.tgz https://web-1/a.tgz &&\nchmod 0600 /tmp/a.tgz")]
    [InlineData("pause: minutes=2", "sleep 2m")]
    [InlineData("fail: {msg: no room left}", "echo 'no room left' >&2\nexit 1")]
    public void Import_SupportedModule_BecomesShellCommand(string task, string command)
    {
        var imported = LoadedImport.FromSource($"- hosts: web-1\n  tasks:\n  - {task}\n");

        imported.Missing.ShouldBeEmpty();
        imported.GetCommandText().ShouldBe(command);
    }

    [Theory]
    [InlineData("web", "group=web")]
    [InlineData("web-1", "web-1")]
    [InlineData("app.example.com,web-1", "app.example.com, web-1")]
    [InlineData("all", "all")]
    [InlineData("web:db", "group=web|db")]
    [InlineData("web:&blue:!old", "group=web, group=blue, group!=old")]
    [InlineData("'{{ target | default(\"web\") }}'", "{{inputs.target}}")]
    [InlineData("web:db-1", "{{inputs.target_hosts}}")]
    [InlineData("'web[0]'", "{{inputs.target_hosts}}")]
    public void Import_HostPattern_BecomesSelector(string hosts, string selector) =>
        LoadedImport.FromSource($"- hosts: {hosts}\n  tasks: [{{command: uptime}}]\n").Runbook.Steps[0].Hosts.ShouldBe([selector]);

    [Fact]
    public void Import_Become_SetsStepUser()
    {
        var imported = LoadedImport.FromSource("""
            - hosts: web-1
              become: true
              vars: {name: x}
              tasks:
              - command: id
              - shell: echo "{{ name }}" | wc -c
                become_user: deploy
            """);

        imported.Runbook.Steps.Select(s => (s.Become, s.Command.Argv[0]))
            .ShouldBe([("root", "id"), ("deploy", "#!/bin/sh\necho \"{{inputs.name}}\" | wc -c\n")]);
    }

    [Fact]
    public void Import_SecretVariables_BecomeCredentialsWithoutValues()
    {
        var imported = LoadedImport.FromSource("""
            - hosts: web-1
              vars:
                db_password: hunter2
                key: !vault |
                  $ANSIBLE_VAULT;1.1;AES256
                  6162
              tasks:
              - shell: login "{{ db_password }}" {{ key }}
            """);

        imported.Text.ShouldNotContain("hunter2");
        imported.Text.ShouldNotContain("6162");
        imported.Runbook.Inputs.ShouldBeEmpty();
        imported.GetCommandText().ShouldBe("login \"${SECRET_DB_PASSWORD}\" \"${SECRET_KEY}\"");
        imported.Missing.ShouldBe(["3: the secret db_password", "4: the secret key"]);
    }

    [Theory]
    [InlineData("when: x == 1")]
    [InlineData("loop: [a, b]")]
    [InlineData("with_items: [a, b]")]
    [InlineData("delegate_to: localhost")]
    [InlineData("connection: local")]
    public void Import_UnsupportedTaskKeyword_CreatesToDoStep(string keyword)
    {
        var imported = LoadedImport.FromSource($"- hosts: web-1\n  tasks:\n  - name: One\n    command: uptime\n    {keyword}\n  - command: id\n");

        imported.ToDoSteps.ShouldBe(["One"]);
        imported.GetCommandText(1).ShouldBe("id");
        imported.Missing.ShouldBe([$"3: the task 'One': {keyword.Split(':')[0]}"]);
    }

    /// <summary>Ansible skips a task tagged <c>never</c> unless one of its tags is requested explicitly.</summary>
    [Theory]
    [InlineData("tags: [never, wipe]", "inputs.tag_wipe")]
    [InlineData("tags: never,wipe", "inputs.tag_wipe")]
    [InlineData("tags: never", "inputs.tag_never")]
    [InlineData("tags: [never, a, b-c]", "inputs.tag_a || inputs.tag_b_c")]
    [InlineData("tags: [never, always]", null)]
    [InlineData("tags: always", null)]
    public void Import_NeverTag_MakesStepConditionalOnInput(string tags, string? when)
    {
        var task = $"- name: Wipe\n    command: rm -rf /srv/data\n    {tags}\n";

        LoadedImport.FromSource($"- hosts: web-1\n  tasks:\n  {task}").Runbook.Steps[0].When.ShouldBe(when);
        LoadedImport.FromSource($"- hosts: web-1\n  {tags}\n  tasks: [{{command: rm -rf /srv/data}}]\n").Runbook.Steps[0].When.ShouldBe(when);
        LoadedImport.FromSource($"- hosts: web-1\n  tasks:\n  - block: [{{command: rm -rf /srv/data}}]\n    {tags}\n").Runbook.Steps[0].When.ShouldBe(when);
    }

    [Theory]
    [InlineData("strategy: free", "strategy: free")]
    [InlineData("order: reverse_inventory", "order: reverse_inventory")]
    [InlineData("check_mode: true", "check_mode: true")]
    [InlineData("environment: {PATH: /opt/bin}", "environment")]
    [InlineData("module_defaults: {}", "module_defaults")]
    [InlineData("strategy: linear", null)]
    [InlineData("ignore_errors: true", null)]
    public void Import_PlayKeywordAffectingExecution_AddsOpenPoint(string field, string? point) =>
        LoadedImport.FromSource($"- hosts: web\n  {field}\n  tasks: [{{command: uptime}}]\n").OpenPoints.ShouldBe(point is null ? [] : ["2: " + point]);

    [Theory]
    [InlineData("hosts: web", "100%", true)]
    [InlineData("hosts: web\n  any_errors_fatal: true", "100%", false)]
    [InlineData("hosts: web\n  serial: 2", "100%", false)]
    [InlineData("hosts: web\n  serial: 2\n  any_errors_fatal: true", "1", false)]
    [InlineData("hosts: web\n  max_fail_percentage: 20", "20%", true)]
    [InlineData("hosts: web-1", "1", false)]
    public void Import_HostFailureSettings_MapToStopAfter(string play, string stopAfter, bool laterTasksDiffer)
    {
        var imported = LoadedImport.FromSource($"- {play}\n  tasks: [{{command: uptime}}, {{command: id}}]\n");

        var step = imported.Runbook.Steps[0];
        (step.Wave?.Rollout ?? step.Rollout)?.StopAfter.ToString().ShouldBe(stopAfter);
        imported.Missing.Any(m => m.Contains("continues on the remaining hosts", StringComparison.Ordinal)).ShouldBe(laterTasksDiffer);
    }

    [Fact]
    public void Import_RolesHandlersFiltersAndUnknownModules_AreReported()
    {
        var imported = LoadedImport.FromSource("""
            - hosts: web-1
              roles: [common]
              tasks:
              - template: {src: a.j2, dest: /a}
                notify: restart
              - command: echo {{ names | join(',') }}
              handlers:
              - name: restart
                service: name=web state=restarted
            - import_playbook: other.yml
            """);

        imported.ToDoSteps.Count().ShouldBe(5);
        imported.Missing.ShouldMentionEach(
            "2: ... role common",
            "4: ... module template",
            "5: notify ... 'template'",
            "6: ... : {{ names | join(',') }}",
            "8: ... handler 'restart'",
            "10: ... without hosts");
    }

    [Fact]
    public void Import_AdHocCommands_BecomeSteps()
    {
        var imported = LoadedImport.FromSource("""
            # every Monday
            $ ansible web -m service -a "name=nginx state=restarted" -b -f 5
            ansible web-1,web-2 -a uptime
            ansible web --check -a "rm -rf /srv/cache"
            tail -f /var/log/syslog
            """, "monday.txt");

        imported.Runbook.RunbookId.ShouldBe("rb-monday");
        imported.Runbook.Steps[0].Command.Argv.ShouldBe(["service", "nginx", "restart"]);
        imported.Runbook.Steps[0].Become.ShouldBe("root");
        (imported.Runbook.Steps[0].Hosts[0], imported.Runbook.Steps[0].Rollout.AtOnce.Value).ShouldBe(("group=web", 5));
        imported.Runbook.Steps[1].Hosts.ShouldBe(["web-1, web-2"]);
        imported.ToDoSteps.Count().ShouldBe(2);
        imported.Missing.Select(m => m[..2]).ShouldBe(["4:", "5:"]);
    }
}
