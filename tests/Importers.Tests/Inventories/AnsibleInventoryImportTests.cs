using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Runbooks.Hosts;
using Cavra.Actors.Runbooks.Targets;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Importers.Tests.Inventories;

/// <summary>Tests the import of Ansible inventories in the formats that the Ansible documentation shows.</summary>
public sealed class AnsibleInventoryImportTests
{
    private const string Ini = """
        # Comments, and hosts before the first group
        mail.example.com ansible_user=root

        [web]
        web[01:03] site=fra
        web-x:2222 ansible_host=192.0.2.9 note="two words"   # trailing

        [db]
        db-[a:b] ansible_port=2200

        [prod:children]
        web
        db

        [web:vars]
        role=web
        ansible_user=deploy

        [all:vars]
        role=none
        db_password=hunter2
        """;

    private const string Yaml = """
        all:
          hosts:
            mail.example.com: {ansible_user: root}
          vars: {role: none, db_password: hunter2}
          children:
            prod:
              children:
                web:
                  hosts:
                    web[01:03]: {site: fra}
                    web-x: {ansible_host: 192.0.2.9, ansible_port: 2222, note: two words}
                  vars: {role: web, ansible_user: deploy}
                db:
                  hosts:
                    db-[a:b]: {ansible_port: 2200}
        """;

    // The output format of `ansible-inventory --list`.
    private const string Json = """
        {"_meta": {"hostvars": {
            "mail.example.com": {"ansible_user": "root", "role": "none"},
            "web01": {"site": "fra", "role": "web", "ansible_user": "deploy"},
            "web02": {"site": "fra", "role": "web", "ansible_user": "deploy"},
            "web03": {"site": "fra", "role": "web", "ansible_user": "deploy"},
            "web-x": {"ansible_host": "192.0.2.9", "ansible_port": 2222, "note": "two words", "role": "web", "ansible_user": "deploy"},
            "db-a": {"ansible_port": 2200, "role": "none", "db_password": "hunter2"}, "db-b": {"ansible_port": 2200, "role": "none"}}},
         "all": {"children": ["ungrouped", "prod"]}, "prod": {"children": ["web", "db"]}, "ungrouped": {"hosts": ["mail.example.com"]},
         "web": {"hosts": ["web01", "web02", "web03", "web-x"]}, "db": {"hosts": ["db-a", "db-b"]}}
        """;

    private static readonly string[] ExpectedHosts =
    [
        "db-a ?@-:2200 group=db prod role=none", "db-b ?@-:2200 group=db prod role=none", "mail.example.com root@-:- role=none",
        "web-x deploy@192.0.2.9:2222 group=prod web note=two words role=web", "web01 deploy@-:- group=prod web role=web site=fra",
        "web02 deploy@-:- group=prod web role=web site=fra", "web03 deploy@-:- group=prod web role=web site=fra",
    ];

    [Theory]
    [InlineData(Ini)]
    [InlineData(Yaml)]
    [InlineData(Json)]
    public void Read_IniYamlOrJson_ReturnsSameHosts(string text)
    {
        HostFileTestHelper.FormatHosts(text).ShouldBe(ExpectedHosts);
        HostFileTestHelper.FormatHosts(text, HostFileFormat.Ansible).ShouldBe(ExpectedHosts);
        HostFileTestHelper.ReadFile(text).Warnings.Single().ShouldContain("db_password");
    }

    [Fact]
    public void Read_BecomeVariables_ImportsMethodButNotPassword()
    {
        var file = HostFileTestHelper.ReadFile("""
            [web]
            web-[1:2] ansible_become=yes ansible_become_method=ansible.builtin.sudo ansible_become_password=hunter2
            db ansible_become_method=doas ansible_become=true ansible_become_user=postgres
            old ansible_become_method=su
            """);

        file.Hosts.OrderBy(h => h.Name, NaturalStringComparer.Instance).Select(h => h.BecomeMethod).ShouldBe(
            [BecomeMethod.Doas, null, BecomeMethod.Sudo, BecomeMethod.Sudo]);
        file.Warnings.ShouldMentionEach(
            "su ... not supported",
            "Sudo passwords ... --become-credential ... web-1, web-2.",
            "become: postgres ... : db.",
            "become: root ... web-1, web-2.");
    }

    [Theory]
    [InlineData("a[1:3]", "a1 a2 a3")]
    [InlineData("a[01:10:3].x", "a01.x a04.x a07.x a10.x")]
    [InlineData("r[1:2]-n[a:b]", "r1-na r1-nb r2-na r2-nb")]
    [InlineData("a[08:11]", "a08 a09 a10 a11")]
    public void ExpandPattern_Range_ReturnsAllHostNames(string pattern, string names) =>
        HostRangeExpander.ExpandPattern(pattern, 1).ShouldBe(names.Split(' '));

    [Theory]
    [InlineData("a[1:1000000000]", "expands to more than 10000 hosts")]
    [InlineData("a[1:200]b[1:200]", "expands to more than 10000 hosts")]
    [InlineData("a[3:1]", "is invalid. Use a range")]
    [InlineData("a[01:100]", "is invalid. Use a range")]
    [InlineData("a[1:2", "is invalid. Use a range")]
    [InlineData("a[1]", "is invalid. Use a range")]
    [InlineData("a[1:9:0]", "is invalid. Use a range")]
    public void Read_InvalidRange_ReportsProblem(string pattern, string problem) =>
        HostFileTestHelper.ReadFile(pattern).Problems.Single().ShouldContain(problem);

    [Theory]
    [InlineData("[web\nweb-1", "Line 1: A section header must be [group]")]
    [InlineData("[web:hosts:x]\nweb-1", "Line 1: A section header must be [group]")]
    [InlineData("web-1 stray", "Line 1: 'stray' must have the format name=value.")]
    [InlineData("web-1 note=\"open", "Line 1: A closing quotation mark is missing.")]
    [InlineData("web-1 ansible_port=ssh", "Line 1: 'ssh' ... port")]
    [InlineData("web-1 cavra_environment=moon", "Line 1: 'moon' ... environment")]
    [InlineData("::1", "Line 1: '::1' is not a valid host name")]
    [InlineData("[a:children]\nb\n[b:children]\na\n[b]\nx", "contains itself.")]
    [InlineData("all:\n  hosts: [{a: 1}]", "Line 2 ... group all ... mapping")]
    [InlineData("all:\n  host:\n    a:", "Line 2 ... key 'host'")]
    [InlineData("all:\n\thosts:", "Line 2 ... tab")]
    [InlineData("all:\n  hosts:\n    web-1:\n  vars:\u00A0{site: fra}", "Line 4: The line contains a non-breaking space")]
    [InlineData("all:\n  hosts:\n    a:\n    a:", "Line 4: Duplicate key 'a'.")]
    [InlineData("{\"all\": ", "Line 1: Not valid JSON")]
    public void Read_InvalidInventory_ReportsLineAndReason(string text, string problem)
    {
        var file = HostFileTestHelper.ReadFile(text, HostFileFormat.Ansible);

        file.Problems[0].ShouldMention(problem);
        file.Hosts.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("web-1 ansible_host='{{ ip }}'", "web-1 ... ansible_host ... template")]
    [InlineData("web-1 ansible_host='{{ a }}' a='{{ a }}{{ a }}'", "web-1 ... ansible_host ... template")]
    [InlineData("web-1 ansible_ssh_pass=x", "web-1 ... ansible_ssh_pass")]
    public void Read_UnknownConnection_SkipsOnlyThatHost(string line, string warning)
    {
        var file = HostFileTestHelper.ReadFile(line + "\nweb-2");

        HostFileTestHelper.FormatHosts(file).ShouldBe(["web-2 ?@-:-"]);
        file.Warnings.ShouldMentionEach(warning);
    }

    [Fact]
    public void Read_YamlBomb_ReportsProblem()
    {
        var levels = "bcdefghij".Select(c => $"{c}: &{c} [{string.Join(',', Enumerable.Repeat("*" + (char)(c - 1), 10))}]\n");
        var bomb = "a: &a [x,x,x,x,x,x,x,x,x,x]\n" + string.Concat(levels);

        HostFileTestHelper.ReadFile(bomb, HostFileFormat.Ansible).Problems.Single().ShouldContain("after aliases are expanded");
    }

    [Fact]
    public void Read_NonSshHostsAndUnsupportedVariables_SkipsWithWarnings()
    {
        var file = HostFileTestHelper.ReadFile("""
            all:
              hosts:
                localhost: {ansible_connection: local}
                win-1: {ansible_connection: winrm}
                web-1:
                  ansible_ssh_common_args: -o ProxyJump=bastion -o Compression=yes
                  key_file: !vault |
                    $ANSIBLE_VAULT;1.1;AES256
                  disks: [a, b]
                  motd: "{{ greeting }}"
                bastion:
            """);

        HostFileTestHelper.FormatHosts(file).ShouldBe(["bastion ?@-:-", "web-1 ?@-:- via 'bastion'"]);
        file.Warnings.ShouldContainMention("win-1 ... skipped ... winrm");
        file.Warnings.ShouldContain(w => w.Contains("disks, key_file, motd", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("-o ProxyJump=ops@bastion", "bastion ops@192.0.2.1:-", "bastion")]
    [InlineData("-J ops@192.0.2.1", "bastion ops@192.0.2.1:-", "bastion")]
    [InlineData("-o 'ProxyCommand=ssh -W %h:%p -q ops@bastion'", "bastion ops@192.0.2.1:-", "bastion")]
    [InlineData("-J ops@gate.example.com:2200", "bastion ?@192.0.2.1:- gate.example.com ops@-:2200 via ''", "gate.example.com")]
    public void Read_JumpHostInSshArguments_FindsOrAddsJumpHost(string arguments, string otherHosts, string jumpHost) =>
        string.Join(' ', HostFileTestHelper.FormatHosts($"""
        app-1
        bastion ansible_host=192.0.2.1
        [all:vars]
        ansible_ssh_common_args="{arguments}"
        """).Select(h => h.Replace(" via ''", h.StartsWith("bastion", StringComparison.Ordinal) ? "" : " via ''", StringComparison.Ordinal)
            .Replace($"bastion ?@192.0.2.1:- via '{jumpHost}'", "bastion ?@192.0.2.1:-", StringComparison.Ordinal)))
        .ShouldBe($"app-1 ?@-:- via '{jumpHost}' {otherHosts}");

    /// <summary>Ansible treats a non-empty string as true, so a boolean variable must remain a boolean after the import.</summary>
    [Theory]
    [InlineData("all:\n  hosts:\n    a: {tls: no, old: Off, new: yes, word: 'no'}", "a ?@-:- new=true old=false tls=false word=no")]
    [InlineData("a tls=False new=True word=no", "a ?@-:- new=true tls=false word=no")]
    [InlineData("{\"all\": {\"hosts\": [\"a\"]}, \"_meta\": {\"hostvars\": {\"a\": {\"tls\": false}}}}", "a ?@-:- tls=false")]
    public void Read_BooleanVariable_NormalizesToTrueOrFalse(string text, string host) =>
        HostFileTestHelper.FormatHosts(text, HostFileFormat.Ansible).ShouldBe([host]);

    [Fact]
    public void Read_VariablesWithCommentsQuotesAndTemplates_ImportsValues() => HostFileTestHelper.FormatHosts("""
        [web]
        web-1 ansible_connection=ansible.builtin.ssh  # the first
        [web:vars]
        host=db.example.com
        domain="example.com" # ours
        ansible_user=deploy # who logs in
        ansible_host={{ inventory_hostname }}.{{ domain }}
        """).ShouldBe(["web-1 deploy@web-1.example.com:- domain=example.com group=web host=db.example.com"]);

    /// <summary>
    /// Users select hosts by label, so a host that exceeds the label limit keeps the labels that distinguish it from other hosts.
    /// </summary>
    [Fact]
    public void Read_TooManyLabels_KeepsDistinguishingLabels()
    {
        var groups = Enumerable.Range(1, 60).Select(n => $"[service-number-{n}:children]\nweb\n");
        var variables = string.Join(' ', Enumerable.Range(1, 100).Select(n => $"aaa_{n}=same"));

        var file = HostFileTestHelper.ReadFile($"[web]\nweb-1 {variables} site=fra\nweb-2 {variables} site=fra\n[db]\ndb-1 {variables}\n{string.Concat(groups)}");

        var host = file.Hosts.Single(h => h.Name == "web-1");
        host.Labels.Count.ShouldBe(TargetLabels.MaxCount);
        host.Labels["site"].ShouldBe("fra");
        host.Labels["group"].Split(' ').ShouldContain("service-number-60");
        HostFieldDefinitions.Schema.Validate(new() { Name = "web-1", Address = "a", User = "u", Environment = default, Labels = host.Labels })
            .ShouldBeEmpty();
        file.Warnings.ShouldHaveSingleItem().ShouldMention("64 labels ... aaa_");
    }

    [Fact]
    public void Read_ManyInheritedVariables_ResolvesOncePerGroupSet()
    {
        var variables = "[all:vars]\n" + string.Concat(Enumerable.Range(1, 5000).Select(n => $"v{n}=1\n"));
        var groups = string.Concat(Enumerable.Range(1, 9000).Select(n => $"[g{n}]\nweb-{n}\n"));

        HostFileTestHelper.ReadFile($"web-[1:9000]\n{variables}").Hosts.Length.ShouldBe(9000);
        HostFileTestHelper.ReadFile(groups + variables).Problems.Single().ShouldContain("inherit more than 10000000 groups and variables");
    }
}
