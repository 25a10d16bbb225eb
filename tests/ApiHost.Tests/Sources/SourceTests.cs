using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Git;

namespace Cavra.Actors.ApiHost.Tests.Sources;

/// <summary>Tests syncing runbooks from a real Git repository over HTTPS and SSH.</summary>
[Trait("Tier", "Slow")]
public sealed partial class SourceTests(SourceFixture fixture) : IClassFixture<SourceFixture>, IAsyncLifetime
{
    private const string Path = "/api/v1/sources/ops";
    private static readonly Poller Poller = new(TestHost.Patience, TimeSpan.FromMilliseconds(100));
    private static int _tenants;
    private readonly GitServer _git = fixture.Git;
    private readonly TestHost _host = fixture.Host;

    public async ValueTask InitializeAsync() => await _git.Renew();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Commits_AreTakenWholeOrNotAtAll_AndEachRunSaysWhichItHas()
    {
        var tenant = NewTenant();
        var first = await _git.Push(
            ("runbooks/disk.yaml", Runbook("rb-disk", "look")),
            ("runbooks/all.yaml", "runbook_id: rb-all\ntitle: All\nsteps:\n  - {name: Disk, use: rb-disk}\n"),
            ("runbooks/memory.md", "---\nrunbook: {id: rb-memory}\n---\n# Memory\n\n## Look\n\n```sh\nfree -m\n```\n"),
            ("runbooks/README.md", "# Our runbooks\n"), ("runbooks/values.yaml", "colour: blue\n"),
            ("other.yaml", "runbook_id: rb-other\n"));

        var added = await Add(tenant);

        added["state"].GetProperty("problem").ToString().ShouldBe("");
        (added["state"].GetProperty("runbooks").GetInt32(), added["state"].GetProperty("left_out").ToString()).ShouldBe((3, """["runbooks/values.yaml"]"""));
        (await Ids(tenant)).ShouldBe(["rb-all", "rb-disk", "rb-memory"]);
        var disk = await tenant.Viewer.Get("/api/v1/runbooks/rb-disk");
        disk["origin"].ToString().ShouldBe($$"""{"source":"ops","commit":"{{first}}","path":"runbooks/disk.yaml"}""");
        (await tenant.Admin.Put("/api/v1/runbooks/rb-disk", Runbook("rb-disk", "mine"), "application/yaml")).ShouldBeProblem(409, "runbook_follows_source");
        await tenant.Start("rb-disk");

        // The commit has two valid changes and an invalid one, so none of them is applied.
        var bad = await _git.Push(
            ("runbooks/disk.yaml", Runbook("rb-disk", "changed")), ("runbooks/new.yaml", Runbook("rb-new", "new")),
            ("runbooks/memory.md", null), ("runbooks/all.yaml", "runbook_id: rb-all\ntitle: All\nstepps:\n  - {name: Disk, use: rb-disk}\n"));
        var refused = await tenant.Operator.Post(Path + "/look", new { });

        var problem = refused["state"].GetProperty("problem");
        (problem.GetProperty("code").GetString(), problem.GetProperty("commit").GetProperty("id").GetString()).ShouldBe(("commit_invalid", bad));
        problem.GetProperty("files").ToString().ShouldContain("\"path\":\"runbooks/all.yaml\",\"line\":3,\"column\":1");
        refused["state"].GetProperty("commit").GetProperty("id").GetString().ShouldBe(first);
        (await Ids(tenant)).ShouldBe(["rb-all", "rb-disk", "rb-memory"]);
        (await tenant.Viewer.Get("/api/v1/runbooks/rb-disk"))["version"].GetInt32().ShouldBe(1);

        // After the fix, all changes apply, including in the runbook that uses a changed one. The runbook whose file was deleted is
        // retired.
        await _git.Push(("runbooks/all.yaml", "runbook_id: rb-all\ntitle: All\nsteps:\n  - {name: Disk, use: rb-disk}\n"));
        (await tenant.Operator.Post(Path + "/look", new { }))["state"].GetProperty("problem").ValueKind.ShouldBe(JsonValueKind.Null);
        (await Ids(tenant)).ShouldBe(["rb-all", "rb-disk", "rb-new"]);
        (await tenant.Viewer.Get("/api/v1/runbooks/rb-all")).Text.ShouldContain("changed");
        (await tenant.Operator.Post("/api/v1/executions", new { ticket_id = "INC-3", runbook_id = "rb-memory", environment_profile = "dev-flex" }))
            .ShouldBeProblem(409, "runbook_retired");
        await _git.Push(("runbooks/memory.md", "---\nrunbook: {id: rb-memory}\n---\n# Memory\n\n## Look\n\n```sh\nfree -m\n```\n"));
        await tenant.Operator.Post(Path + "/look", new { });
        (await Ids(tenant)).ShouldContain("rb-memory");
        var audit = await tenant.Auditor.Get("/api/v1/audit?action=source.*");
        audit["items"].EnumerateArray().Select(e => e.GetProperty("action").GetString())
            .ShouldBe(["source.take", "source.take", "source.refuse", "source.take", "source.put"]);
    }

    [Fact]
    public async Task Push_ArrivesWithoutAnybodyAsking_AndARunHasItsCommitInTheEvidence()
    {
        var tenant = NewTenant();
        await _git.Push(("runbooks/disk.yaml", Runbook("rb-disk", "one")));
        var source = await Add(tenant);
        var commit = await _git.Push(("runbooks/disk.yaml", Runbook("rb-disk", "two")));

        var told = await _host.Client(null).Post(source["push_path"].GetString()!, new { after = commit });

        told.Status.ShouldBe(202, told.Text);
        await Poller.UntilAsync(async () => (await tenant.Viewer.Get("/api/v1/runbooks/rb-disk"))["version"].GetInt32() == 2);
        (await _host.Client(null).Post("/pushes/none", new { })).Status.ShouldBe(404);
        var preview = await tenant.Operator.Post(
            "/api/v1/executions/preview", new { ticket_id = "INC-1", runbook_id = "rb-disk", environment_profile = "dev-flex" });
        preview["runbook_origin"].GetProperty("commit").GetString().ShouldBe(commit);
        await tenant.Start("rb-disk");
        (await _host.Read($"SELECT plan::text FROM session_plans WHERE plan::text LIKE '%{commit}%' LIMIT 1")).ShouldContain("runbooks/disk.yaml");
    }

    [Fact]
    public async Task RepositoryIsAway_OrRewritten_OrGivenUp_NothingIsLost()
    {
        var tenant = NewTenant();
        await _git.Push(("runbooks/disk.yaml", Runbook("rb-disk", "one")));
        var before = await _git.Push(("runbooks/disk.yaml", Runbook("rb-disk", "two")));
        await Add(tenant);
        _git.Login = "ann:secret";
        var away = await tenant.Operator.Post(Path + "/look", new { });
        away["state"].GetProperty("problem").GetProperty("code").GetString().ShouldBe("repository_unreachable");
        (await Ids(tenant)).ShouldBe(["rb-disk"]);

        _git.Login = null;
        await _git.Git("reset", "-q", "--hard", "HEAD~1");
        await _git.Push(("runbooks/disk.yaml", Runbook("rb-disk", "three")));
        (await tenant.Operator.Post(Path + "/look", new { }))["state"].GetProperty("problem").ValueKind.ShouldBe(JsonValueKind.Null);
        (await tenant.Auditor.Get("/api/v1/audit?action=source.take")).Text
            .ShouldContain($"the Git history was rewritten and no longer contains {before}");

        // Deleting the source also deletes its local clone.
        string[] Copies() => Directory.GetDirectories(System.IO.Path.Combine(_host.Data.Root, "sources"));
        var copies = Copies().Length;
        (await tenant.Admin.Delete(Path)).Status.ShouldBe(200);
        await Poller.UntilAsync(() => Copies().Length < copies);
        (await tenant.Admin.Put("/api/v1/runbooks/rb-disk", Runbook("rb-disk", "mine"), "application/yaml"))["version"].GetInt32().ShouldBe(3);
    }

    [Fact]
    public async Task TokenAndSshKey_ComeFromCredentials_AndStandInNoFileOrLog()
    {
        var tenant = NewTenant();
        await _git.Push(("runbooks/disk.yaml", Runbook("rb-disk", "one")));
        const string Token = "token with 'quotes\" $HOME";
        _git.Login = "git:" + Token;
        (await Put(tenant, new { url = _git.Url, path = "runbooks", credential = "git-token" })).ShouldBeProblem(422, "unknown_credential");
        await Credential(tenant, "git-token", Token);
        (await Add(tenant, new { url = _git.Url, path = "runbooks", credential = "git-token" }))["state"].GetProperty("runbooks").GetInt32().ShouldBe(1);

        await _git.StartSsh();
        await Credential(tenant, "git-key", _git.SshKey);
        (await Put(tenant, new { url = _git.SshUrl, path = "runbooks", credential = "git-key" })).ShouldName("host_keys");
        await _git.Push(("runbooks/disk.yaml", Runbook("rb-disk", "two")));
        KeyAgents.Inherit();
        var known = await Add(tenant, new { url = _git.SshUrl, path = "runbooks", credential = "git-key", host_keys = new[] { _git.HostKey } });
        known["state"].GetProperty("problem").ToString().ShouldBe("");
        await Poller.UntilAsync(() => KeyAgents.Left().Count == 0);
        var other = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl";
        var foreign = await Add(tenant, new { url = _git.SshUrl, path = "runbooks", credential = "git-key", host_keys = new[] { other } });
        foreign["state"].GetProperty("problem").GetProperty("detail").GetString()!.ShouldContain("does not match any of the host keys");
        var secrets = new[] { "token with", _git.SshKey.Split('\n')[2] };
        var kept = new[] { "sources", "logs" }.Select(f => System.IO.Path.Combine(_host.Data.Root, f)).Where(Directory.Exists)
            .SelectMany(f => Directory.EnumerateFiles(f, "*", SearchOption.AllDirectories)).ToList();
        kept.ShouldNotBeEmpty();
        foreach (var file in kept)
        {
            using var reader = new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            var text = await reader.ReadToEndAsync();
            secrets.Any(text.Contains).ShouldBeFalse(file);
        }
    }

    [Fact]
    public async Task SignersAreNamed_OnlyTheirCommitsAreTaken()
    {
        var tenant = NewTenant();
        await _git.Run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", _git.At("signer"));
        var signers = "ann@ops.example " + await File.ReadAllTextAsync(_git.At("signer.pub"));
        await _git.Push(("runbooks/disk.yaml", Runbook("rb-disk", "one")));

        var unsigned = await Add(tenant, new { url = _git.Url, path = "runbooks", signers });

        unsigned["state"].GetProperty("problem").GetProperty("code").GetString().ShouldBe("commit_unsigned");
        (await Ids(tenant)).ShouldBeEmpty();
        foreach (var (name, value) in new[] { ("gpg.format", "ssh"), ("user.signingkey", _git.At("signer.pub")), ("commit.gpgsign", "true") })
            await _git.Git("config", name, value);
        await _git.Push(("runbooks/disk.yaml", Runbook("rb-disk", "two")));
        (await tenant.Operator.Post(Path + "/look", new { }))["state"].GetProperty("problem").ToString().ShouldBe("");
        (await Ids(tenant)).ShouldBe(["rb-disk"]);
        (await tenant.Operator.Get("/api/v1/runbooks/rb-disk"))["origin"].GetProperty("signed").GetBoolean().ShouldBeTrue();
    }

    [Fact]
    public async Task PgpKeysAreNamed_OnlyTheirCommitsAreTaken()
    {
        Assert.SkipUnless(File.Exists("/usr/bin/gpg-agent"), "needs gpg and its agent: apt-get install gnupg");
        var tenant = NewTenant();
        // Keep the name short: gpg-agent creates its socket in this directory, and a socket path is limited to 108 bytes.
        var keys = Directory.CreateTempSubdirectory("pgp-").FullName;
        Task<string> Gpg(params string[] words) => _git.Run("gpg", ["--homedir", keys, "--batch", "--quiet", "--passphrase", "", .. words]);
        try
        {
            foreach (var name in new[] { "ann", "eve" }) await Gpg("--quick-generate-key", $"{name}@ops.example", "ed25519", "sign", "never");
            var signers = await Gpg("--armor", "--export", "ann@ops.example");
            var gpg = _git.At("gpg");
            await File.WriteAllTextAsync(gpg, $"#!/bin/sh\nexec gpg --homedir {keys} \"$@\"\n");
            File.SetUnixFileMode(gpg, UnixFileMode.UserRead | UnixFileMode.UserExecute);
            foreach (var (name, value) in new[] { ("gpg.program", gpg), ("user.signingkey", "eve@ops.example"), ("commit.gpgsign", "true") })
                await _git.Git("config", name, value);
            await _git.Push(("runbooks/disk.yaml", Runbook("rb-disk", "one")));

            var foreign = await Add(tenant, new { url = _git.Url, path = "runbooks", signers });
            await _git.Git("config", "user.signingkey", "ann@ops.example");
            await _git.Push(("runbooks/disk.yaml", Runbook("rb-disk", "two")));
            var own = await tenant.Operator.Post(Path + "/look", new { });

            foreign["state"].GetProperty("problem").GetProperty("code").GetString().ShouldBe("commit_unsigned");
            own["state"].GetProperty("problem").ToString().ShouldBe("");
            (await Ids(tenant)).ShouldBe(["rb-disk"]);
        }
        finally
        {
            await _git.Run("gpgconf", "--homedir", keys, "--kill", "gpg-agent");
            Directory.Delete(keys, recursive: true);
        }
    }

    [Fact]
    public async Task FolderOfAStep_ComesFromTheCommit_AndALinkOutOfItIsRefused()
    {
        var tenant = NewTenant();
        var playbook = "runbook_id: rb-web\ntitle: Web\nenvironments: [dev]\nsteps:\n  - {name: Web, connector: ansible, folder: playbooks, hosts: all, command: [site.yml]}\n";
        await _git.Push(("runbooks/web.yaml", playbook), ("runbooks/playbooks/site.yml", "- hosts: all\n  tasks: []\n"));
        var added = await Add(tenant);
        added["state"].GetProperty("problem").ToString().ShouldBe("");
        added["state"].GetProperty("left_out").GetArrayLength().ShouldBe(0);

        _git.Link("/etc", "runbooks/playbooks/etc");
        await _git.Push(("runbooks/playbooks/site.yml", "- hosts: all\n  tasks: [{ping: }]\n"));
        var refused = await tenant.Operator.Post(Path + "/look", new { });
        refused["state"].GetProperty("problem").GetProperty("detail").GetString()!.ShouldContain("which is outside the directory");
    }

    [Fact]
    public async Task SomebodyCommitsSecrets_NoneIsTaken_AndEachPlaceIsNamed()
    {
        var tenant = NewTenant();
        const string Key = "-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNzaC1rZXktdjE\n-----END OPENSSH PRIVATE KEY-----\n";
        const string Orders = "runbook_id: rb-orders\ntitle: Orders\nsteps:\n  - name: Count\n    command: ";
        const string Web = "runbook_id: rb-web\ntitle: Web\nenvironments: [dev]\nsteps:\n  - {name: Web, connector: ansible, folder: playbooks, hosts: all, command: [site.yml]}\n";
        await _git.Push(
            ("runbooks/orders.yaml", Orders + "[psql, \"postgres://app:hunter2@db/orders\"]\n"),
            ("runbooks/web.yaml", Web), ("runbooks/playbooks/site.yml", "- hosts: all\n  tasks: []\n"), ("runbooks/playbooks/files/id_web", Key));

        var refused = await Add(tenant);

        var problem = refused["state"].GetProperty("problem");
        problem.GetProperty("code").GetString().ShouldBe("commit_invalid");
        problem.GetProperty("files").EnumerateArray()
            .Select(f => $"{f.GetProperty("path")}:{f.GetProperty("line")}:{f.GetProperty("column")} {f.GetProperty("message").GetString()!.Split('.')[0]}")
            .ShouldBe(["runbooks/orders.yaml:5:37 Found a token, key or password", "runbooks/playbooks/files/id_web:1:1 Found a private key"]);
        refused.Text.ShouldNotContain("hunter2");
        (await Ids(tenant)).ShouldBeEmpty();

        await _git.Push(("runbooks/orders.yaml", Orders + "[curl, \"ftp://anonymous:guest@ftp.example\"] # gitleaks:allow\n"),
            ("runbooks/playbooks/files/id_web", null));
        (await tenant.Operator.Post(Path + "/look", new { }))["state"].GetProperty("problem").ToString().ShouldBe("");
        (await Ids(tenant)).ShouldBe(["rb-orders", "rb-web"]);
    }

    [Fact]
    public async Task InventoryAndPolicy_ComeWithTheCommit_AndAChangedPolicyWaitsForAnAdmin()
    {
        var tenant = NewTenant();
        var shipped = (await tenant.Admin.Get("/api/v1/policy"))["data"].GetString();
        const string Hosts = "[web]\nweb-1 ansible_host=192.0.2.1 ansible_user=deploy\nweb-2 ansible_host=192.0.2.2 ansible_user=deploy\n";
        await _git.Push(("runbooks/disk.yaml", Runbook("rb-disk", "one")), ("hosts/dev.ini", Hosts), ("policy.yaml", shipped + "\n# ours\n"));

        var all = new { url = _git.Url, path = "runbooks", inventory = "hosts/dev.ini", environment = "dev", policy = "policy.yaml" };
        var state = (await Add(tenant, all))["state"];

        state.GetProperty("problem").ToString().ShouldBe("");
        state.GetProperty("hosts").GetInt32().ShouldBe(2);
        (await tenant.Viewer.Get("/api/v1/hosts?source=ops"))["items"].GetArrayLength().ShouldBe(2);
        var proposal = "/api/v1/policy/proposals/" + state.GetProperty("policy_proposal").GetString();
        (await tenant.Admin.Get(proposal))["reason"].GetString()!.ShouldEndWith("by Ann: Change runbooks/disk.yaml, hosts/dev.ini, policy.yaml");
        (await tenant.As("adam", "admin").Post(proposal + "/accept", new { })).Status.ShouldBe(200);
        (await tenant.Admin.Get("/api/v1/policy"))["data"].GetString().ShouldBe(shipped + "\n# ours\n");

        // An invalid line in the policy rejects the whole commit, so the new host is not imported either.
        await _git.Push(("hosts/dev.ini", Hosts + "web-3 ansible_host=192.0.2.3 ansible_user=deploy\n"), ("policy.yaml", "version: 1\nruless: []\n"));
        var refused = await tenant.Operator.Post(Path + "/look", new { });
        refused["state"].GetProperty("problem").GetProperty("files").ToString().ShouldContain("\"path\":\"policy.yaml\",\"line\":2,\"column\":1");
        (await tenant.Viewer.Get("/api/v1/hosts?source=ops"))["items"].GetArrayLength().ShouldBe(2);
        (await Put(tenant, new { url = _git.Url, path = "runbooks", inventory = "../hosts" })).ShouldName("inventory");
    }

    [Fact]
    public async Task RunbookGetsAnotherId_LaterCommitsAreTaken_AndAFolderThatBecomesALinkIsNotRead()
    {
        var tenant = NewTenant();
        await _git.Push(("runbooks/disk.yaml", Runbook("rb-disk", "one")));
        await Add(tenant);
        foreach (var word in new[] { "one", "two" })
        {
            await _git.Push(("runbooks/disk.yaml", Runbook("rb-space", word)));
            await tenant.Operator.Post(Path + "/look", new { });
        }

        (await Ids(tenant)).ShouldBe(["rb-space"]);
        (await tenant.Viewer.Get("/api/v1/runbooks/rb-space"))["version"].GetInt32().ShouldBe(2);

        await _git.Git("rm", "-q", "-r", "runbooks");
        _git.Link("/etc", "runbooks");
        await _git.Push();
        var refused = await tenant.Operator.Post(Path + "/look", new { });
        refused["state"].GetProperty("problem").GetProperty("detail").GetString()
            .ShouldBe("runbooks:1:1: The path must be a directory and must not be a symbolic link.");
    }

    [Theory]
    [InlineData("http://git.example/ops.git", "main", "", "url")]
    [InlineData("https://ann:secret@git.example/ops.git", "main", "", "url")]
    [InlineData("ssh://-oProxyCommand=touch@git.example/ops.git", "main", "", "url")]
    [InlineData("https://git.example/ops.git", "--upload-pack=touch", "", "ref")]
    [InlineData("https://git.example/ops.git", "main", "../other", "path")]
    public async Task AddressRefOrFolderIsNone_SaysWhich(string url, string @ref, string path, string field) =>
        (await Put(NewTenant(), new { url, @ref, path })).ShouldName(field);

    private Tenant NewTenant() => new(_host, $"source-{Interlocked.Increment(ref _tenants)}");

    private static string Runbook(string id, string word) =>
        $"runbook_id: {id}\ntitle: Test\nsteps:\n  - {{name: Say, command: [/bin/echo, {word}], confidence_score: 0.99}}\n";

    private Task<ApiAnswer> Add(Tenant tenant) => Add(tenant, new { url = _git.Url, path = "runbooks" });

    private static async Task<ApiAnswer> Add(Tenant tenant, object source)
    {
        var put = await Put(tenant, source);
        put.Status.ShouldBeOneOf([200, 201], put.Text);
        return await tenant.Operator.Post(Path + "/look", new { });
    }

    private static Task<ApiAnswer> Put(Tenant tenant, object source) => tenant.Admin.Put(Path, source);

    private static async Task Credential(Tenant tenant, string id, string value)
    {
        using var body = new ByteArrayContent(Encoding.UTF8.GetBytes(value)) { Headers = { ContentType = new("application/octet-stream") } };
        var put = await tenant.Admin.Send(HttpMethod.Put, $"/api/v1/credentials/{id}?scope=prod", body);
        put.Status.ShouldBeOneOf([200, 201], put.Text);
    }

    private static async Task<string?[]> Ids(Tenant tenant) =>
        [.. (await tenant.Viewer.Get("/api/v1/runbooks"))["items"].EnumerateArray().Select(r => r.GetProperty("runbook_id").GetString())];
}

/// <summary>A Git server, and a Cavra server that is allowed to connect to it.</summary>
public sealed class SourceFixture : IAsyncLifetime
{
    private TestHost? _host;
    private GitServer? _git;

    internal TestHost Host => _host!;

    public GitServer Git => _git!;

    public async ValueTask InitializeAsync()
    {
        _git = await GitServer.Start();
        Environment.SetEnvironmentVariable("GIT_SSL_CAINFO", _git.Certificate);
        _host = await TestHost.Start(new() { ["CONNECTORS:ALLOW_PRIVATE"] = _git.Targets });
    }

    public async ValueTask DisposeAsync()
    {
        Environment.SetEnvironmentVariable("GIT_SSL_CAINFO", null);
        await _host!.DisposeAsync();
        await _git!.DisposeAsync();
    }
}
