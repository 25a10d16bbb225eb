using System.Diagnostics;
using Cavra.Actors.Importers.Inventories;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.Importers.Tests.Inventories;

public sealed class AnsibleVariableFileTests
{
    private const string Vault = "$ANSIBLE_VAULT;1.1;AES256\n6162\n";

    private static readonly Dictionary<string, string> Layouts = new(StringComparer.Ordinal)
    {
        ["hosts"] = """
            alone
            [web]
            web-1 ansible_port=1
            web-2 ansible_port=2 pool=a
            web-3.example.com
            [db]
            db-1
            db-2
            [first]
            db-2
            [first:vars]
            ansible_group_priority=5
            [prod:children]
            web
            [web:vars]
            ansible_user=inline
            """,
        ["more/extra.yml"] = "db: {hosts: {db-3: {ansible_port: 3}, db-1: {ansible_host: 192.0.2.1}}, vars: {ansible_port: 4}}",
        ["more/group_vars/db.yml"] = "ansible_user: nested",
        ["old.bak"] = "ignored",
        ["group_vars/all.yaml"] = "ansible_user: everyone\nansible_port: 10\nsite: fra",
        ["group_vars/ungrouped"] = "ansible_host: 192.0.2.99",
        ["group_vars/prod.json"] = "{\n\t\"ansible_port\": 11, \"site\": \"ams\"}",
        ["group_vars/web/10-port.yml"] = "ansible_port: 12",
        ["group_vars/web/20/deeper"] = "ansible_port: 13",
        ["group_vars/web/30.txt"] = "ansible_port: 14",
        ["group_vars/web/40~"] = "ansible_port: 15",
        ["group_vars/web/50.d/a.yml"] = "ansible_port: 16",
        ["group_vars/web/60.yml"] = "---\n# Nothing yet\n",
        ["group_vars/web.yml"] = "ansible_port: 17",
        ["group_vars/db.yml"] = "base: &base {ansible_user: merged, ansible_port: 18}\n<<: *base\nansible_port: 19",
        ["group_vars/first.yml"] = "ansible_user: !!str first",
        ["group_vars/unused.yml"] = Vault,
        ["host_vars/web-2.yml"] = "ansible_port: 20\npool: b",
        ["host_vars/web-2.yaml"] = "ansible_port: 21",
        ["host_vars/web-3.example.com/main.yml"] = "ansible_host: 192.0.2.3",
    };

    [Theory]
    [InlineData("")]
    [InlineData("hosts")]
    public async Task Read_EveryLayout_AgreesWithAnsibleInventory(string source)
    {
        var expected = await ListWithAnsibleAsync(source);

        var file = await ReadAsync(Layouts, source);

        file.Problems.ShouldBeEmpty();
        file.Hosts.Select(h => $"{h.Name} {h.User} {h.Address} {h.Port} {h.Labels.GetValueOrDefault("site")} {h.Labels.GetValueOrDefault("pool")}")
            .ShouldBe(expected, ignoreOrder: true);
    }

    [Theory]
    [InlineData("host_vars/b.yml", Vault, "host_vars/b.yml ... Vault")]
    [InlineData("group_vars/db/vault", Vault, "group_vars/db/vault ... Vault")]
    [InlineData("host_vars/b", "a: [plainword", "host_vars/b ... YAML")]
    [InlineData("host_vars/b", "ansible_password: plainword", "ansible_password")]
    [InlineData("host_vars/b", "ansible_user: !vault plainword", "ansible_user")]
    [InlineData("host_vars/b", "ansible_port: \"{{ lookup('env', 'plainword') }}\"", "ansible_port")]
    [InlineData("host_vars/b", "ansible_ssh_common_args: '{{ unknown }}'", "ansible_ssh_common_args")]
    [InlineData("host_vars/b", "ansible_ssh_extra_args: -C -o Port=2222", "-o Port")]
    [InlineData("host_vars/b", "ansible_ssh_args: -F ssh.cfg", "-F")]
    [InlineData("host_vars/b", "ansible_ssh_args: -o 'ProxyCommand=tunnel plainword %h'", "ProxyCommand")]
    public async Task Read_UncertainSetting_SkipsTheHostAndThoseBehindIt(string path, string text, string reason)
    {
        var file = await ReadAsync(new(StringComparer.Ordinal) { ["hosts"] = "a\nc ansible_ssh_common_args='-J b'\n[db]\nb", [path] = text }, "hosts");

        file.Hosts.Select(h => h.Name).ShouldBe(["a"]);
        file.SkipMessages.ShouldMentionEach("Host b ... " + reason, "Host c ... jump host b");
        Encoding.UTF8.GetString(ResolvedHostFile.Serialize(file)).ShouldNotContain("plainword");
    }

    [Fact]
    public async Task Serialize_Inventory_HasTheSameHostsAndNoSecret()
    {
        var file = await ReadAsync(new(StringComparer.Ordinal)
        {
            ["hosts"] = """
                a ansible_ssh_common_args='-J gate:2022' api_token=plainword copy='{{ api_token }}' other='{{ stripe }}' db=pg://u:plainword@db
                b ansible_host=192.0.2.1 ansible_ssh_host=192.0.2.2 cavra_environment=prod ansible_become_method=doas
                c ansible_connection=winrm
                """,
            ["group_vars/all"] = "stripe: plainword\nansible_become_password: plainword\nlogin: shop\nansible_user: '{{ login }}'\nrole: web",
        }, "hosts");

        var sent = ResolvedHostFile.Serialize(file);

        Encoding.UTF8.GetString(sent).ShouldNotContain("plainword");
        var received = HostFileReader.Read(sent, format: null);
        HostFileTestHelper.FormatHosts(received)
            .ShouldBe(["a shop@-:- via 'gate' role=web", "b shop@192.0.2.2:- Prod role=web", "gate ?@-:2022 via ''"]);
        received.Hosts.Select(h => (h.IsImplied, h.FallbackUser, h.BecomeMethod))
            .ShouldBe(file.Hosts.Select(h => (h.IsImplied, h.FallbackUser, h.BecomeMethod)));
        received.Warnings.ShouldBe(file.Warnings);
        received.SkippedHosts.ShouldBe(["c"]);
    }

    [Fact]
    public async Task Read_DirectoryWithIniFiles_SkipsTheHostsOnWhichAnsibleVersionsDisagree()
    {
        var files = new Dictionary<string, string>(StringComparer.Ordinal) { ["z.ini"] = "b ansible_port=2\nc" };
        (await ReadAsync(files, "")).Hosts.Length.ShouldBe(2);
        files["hosts"] = "a\nb";

        var file = await ReadAsync(files, "");

        file.Hosts.Select(h => h.Name).ShouldBe(["a"]);
        file.SkippedHosts.ShouldBe(["b", "c"]);
    }

    [Theory]
    [InlineData("plugin: amazon.aws.aws_ec2")]
    [InlineData("#!/bin/sh\nlist-hosts")]
    public async Task Read_DirectoryWithDynamicInventory_IsRefused(string text) =>
        (await ReadAsync(new(StringComparer.Ordinal) { ["hosts"] = "a", ["cloud"] = text }, "")).Problems.Single()
            .ShouldMention("cloud ... ansible-inventory --list");

    private static async Task<HostFile> ReadAsync(Dictionary<string, string> files, string source) => AnsibleInventoryReader.Read(source.Length == 0
        ? await AnsibleInventoryFiles.FromDirectoryAsync(new MemoryFileSystem(files), "")
        : await AnsibleInventoryFiles.FromFileAsync(new MemoryFileSystem(files), "", Encoding.UTF8.GetBytes(files[source])));

    private static async Task<List<string>> ListWithAnsibleAsync(string source)
    {
        var program = TestPrograms.Require("ansible-inventory");
        var root = Directory.CreateTempSubdirectory();
        try
        {
            foreach (var (path, text) in Layouts)
            {
                var file = new FileInfo(Path.Combine(root.FullName, path));
                file.Directory!.Create();
                await File.WriteAllTextAsync(file.FullName, text);
            }

            using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
            using var ansible = Process.Start(new ProcessStartInfo(program, ["-i", Path.Combine(root.FullName, source), "--list"])
            {
                UseShellExecute = false,
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                Environment = { ["LC_ALL"] = "C.UTF-8" },
            })!;
            var hosts = JsonElement.Parse(await ansible.StandardOutput.ReadToEndAsync(timeout.Token)).GetProperty("_meta").GetProperty("hostvars");
            string[] names = ["ansible_user", "ansible_host", "ansible_port", "site", "pool"];
            return [.. hosts.EnumerateObject().Select(host =>
                $"{host.Name} {string.Join(' ', names.Select(name => host.Value.TryGetProperty(name, out var value) ? value.ToString() : ""))}")];
        }
        finally
        {
            root.Delete(recursive: true);
        }
    }

    private sealed class MemoryFileSystem(Dictionary<string, string> files) : IInventoryFileSystem
    {
        public Task<InventoryEntryKind> GetKindAsync(string path) => Task.FromResult(
            files.ContainsKey(path) ? InventoryEntryKind.File : List(path).Count > 0 ? InventoryEntryKind.Directory : InventoryEntryKind.Missing);

        public Task<IReadOnlyList<string>?> ListAsync(string path) => Task.FromResult<IReadOnlyList<string>?>(List(path));

        public Task<byte[]?> ReadAsync(string path) => Task.FromResult<byte[]?>(Encoding.UTF8.GetBytes(files[path]));

        private List<string> List(string path) =>
        [
            .. files.Keys.Where(file => path.Length == 0 || file.StartsWith(path + "/", StringComparison.Ordinal))
                .Select(file => file[path.Length..].TrimStart('/').Split('/')[0]).Distinct(StringComparer.Ordinal),
        ];
    }
}
