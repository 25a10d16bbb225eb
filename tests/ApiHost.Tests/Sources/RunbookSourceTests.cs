using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Testing.Git;

namespace Cavra.Actors.ApiHost.Tests.Sources;

/// <summary>Tests syncing runbooks from a real Git repository over HTTPS and SSH.</summary>
[Trait("Tier", "Slow")]
public sealed partial class RunbookSourceTests(RunbookSourceFixture fixture) : IClassFixture<RunbookSourceFixture>, IAsyncLifetime
{
    private const string SourcePath = "/api/v1/sources/ops";
    private static readonly Poller Poller = new(TestApiServer.WaitTimeout, TimeSpan.FromMilliseconds(100));
    private static int _tenantCount;
    private readonly GitServer _git = fixture.Git;
    private readonly TestApiServer _host = fixture.Host;

    public async ValueTask InitializeAsync() => await _git.ResetRepositoryAsync();

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Sync_FilesWithoutId_AreNamedAfterTheFileAndReplaceNothingElse()
    {
        const string Short = "steps: [{command: uptime}]\n";
        var tenant = CreateTenant();
        await tenant.Admin.PutAsync("/api/v1/runbooks/mine", "steps: [{command: df}]", "application/yaml");
        var folder = Directory.CreateDirectory(Path.Combine(_git.WorkingCopyPath, "runbooks"));
        await File.WriteAllTextAsync(Path.Combine(folder.FullName, "all.yml"), "steps: [{use: restart}]\r\n", Encoding.Unicode);
        await _git.CommitAndPushAsync(("runbooks/web/restart.yaml", "\uFEFF" + Short),
            ("runbooks/page.md", "---\nrunbook:\n---\n```sh\nfree\n```\n"), ("runbooks/pipeline.yml", "steps: [{label: Test, command: make}]\n"));

        (await AddAndSyncSourceAsync(tenant))["state"].GetProperty("problem").ToString().ShouldBe("");
        (await ListRunbookIdsAsync(tenant)).ShouldBe(["rb-all", "rb-mine", "rb-page", "rb-restart"]);

        await _git.CommitAndPushAsync(("runbooks/db/restart.yaml", Short), ("runbooks/mine.yaml", Short));
        var problems = (await tenant.Operator.PostAsync(SourcePath + "/look", new { }))["state"].GetProperty("problem").ToString();
        problems.ShouldContain("Duplicate runbook_id rb-restart");
        problems.ShouldContain("already saved a runbook with that ID");
    }

    [Fact]
    public async Task Sync_Commit_IsAppliedAtomically()
    {
        var tenant = CreateTenant();
        var firstCommit = await _git.CommitAndPushAsync(
            ("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "look")),
            ("runbooks/all.yaml", "runbook_id: rb-all\ntitle: All\nsteps:\n  - {name: Disk, use: rb-disk}\n"),
            ("runbooks/memory.md", "---\nrunbook: {id: rb-memory}\n---\n# Memory\n\n## Look\n\n```sh\nfree -m\n```\n"),
            ("runbooks/README.md", "# Our runbooks\n"), ("runbooks/values.yaml", "colour: blue\n"),
            ("other.yaml", "runbook_id: rb-other\n"));

        var added = await AddAndSyncSourceAsync(tenant);

        added["state"].GetProperty("problem").ToString().ShouldBe("");
        (added["state"].GetProperty("runbooks").GetInt32(), added["state"].GetProperty("left_out").ToString()).ShouldBe((3, """["runbooks/values.yaml"]"""));
        (await ListRunbookIdsAsync(tenant)).ShouldBe(["rb-all", "rb-disk", "rb-memory"]);
        var disk = await tenant.Viewer.GetAsync("/api/v1/runbooks/rb-disk");
        disk["origin"].ToString().ShouldBe($$"""{"source":"ops","commit":"{{firstCommit}}","path":"runbooks/disk.yaml"}""");
        (await tenant.Admin.PutAsync("/api/v1/runbooks/rb-disk", BuildRunbookYaml("rb-disk", "mine"), "application/yaml")).ShouldBeProblem(409, "runbook_follows_source");
        await tenant.StartSessionAsync("rb-disk");

        // The commit has two valid changes and an invalid one, so none of them is applied.
        var invalidCommit = await _git.CommitAndPushAsync(
            ("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "changed")), ("runbooks/new.yaml", BuildRunbookYaml("rb-new", "new")),
            ("runbooks/memory.md", null), ("runbooks/all.yaml", "runbook_id: rb-all\ntitle: All\nstepps:\n  - {name: Disk, use: rb-disk}\n"));
        var refused = await tenant.Operator.PostAsync(SourcePath + "/look", new { });

        var problem = refused["state"].GetProperty("problem");
        (problem.GetProperty("code").GetString(), problem.GetProperty("commit").GetProperty("id").GetString()).ShouldBe(("commit_invalid", invalidCommit));
        problem.GetProperty("files").ToString().ShouldContain("\"path\":\"runbooks/all.yaml\",\"line\":3,\"column\":1");
        refused["state"].GetProperty("commit").GetProperty("id").GetString().ShouldBe(firstCommit);
        (await ListRunbookIdsAsync(tenant)).ShouldBe(["rb-all", "rb-disk", "rb-memory"]);
        (await tenant.Viewer.GetAsync("/api/v1/runbooks/rb-disk"))["version"].GetInt32().ShouldBe(1);

        // After the fix, all changes apply, including in the runbook that uses a changed one. The runbook whose file was deleted is
        // retired.
        await _git.CommitAndPushAsync(("runbooks/all.yaml", "runbook_id: rb-all\ntitle: All\nsteps:\n  - {name: Disk, use: rb-disk}\n"));
        (await tenant.Operator.PostAsync(SourcePath + "/look", new { }))["state"].GetProperty("problem").ValueKind.ShouldBe(JsonValueKind.Null);
        (await ListRunbookIdsAsync(tenant)).ShouldBe(["rb-all", "rb-disk", "rb-new"]);
        (await tenant.Viewer.GetAsync("/api/v1/runbooks/rb-all")).Text.ShouldContain("changed");
        (await tenant.Operator.PostAsync("/api/v1/executions", new { ticket_id = "INC-3", runbook_id = "rb-memory", environment_profile = "dev-flex" }))
            .ShouldBeProblem(409, "runbook_retired");
        await _git.CommitAndPushAsync(("runbooks/memory.md", "---\nrunbook: {id: rb-memory}\n---\n# Memory\n\n## Look\n\n```sh\nfree -m\n```\n"));
        await tenant.Operator.PostAsync(SourcePath + "/look", new { });
        (await ListRunbookIdsAsync(tenant)).ShouldContain("rb-memory");
        var audit = await tenant.Auditor.GetAsync("/api/v1/audit?action=source.*");
        audit["items"].EnumerateArray().Select(e => e.GetProperty("action").GetString())
            .ShouldBe(["source.take", "source.take", "source.refuse", "source.take", "source.put"]);
    }

    [Fact]
    public async Task Catalog_FolderFilter_IncludesSubfoldersOnly()
    {
        var tenant = CreateTenant();
        await _git.CommitAndPushAsync(
            ("runbooks/web/a.yaml", BuildRunbookYaml("rb-a", "a")), ("runbooks/web/edge/b.yaml", BuildRunbookYaml("rb-b", "b")),
            ("runbooks/webhooks/c.yaml", BuildRunbookYaml("rb-c", "c")));
        await AddAndSyncSourceAsync(tenant);

        var page = await tenant.Viewer.GetAsync("/api/v1/runbook-catalog?folder=ops/runbooks/web");

        page["items"].EnumerateArray().Select(item => item.GetProperty("runbook").GetProperty("runbook_id").GetString())
            .ShouldBe(["rb-a", "rb-b"], ignoreOrder: true);
        page["folders"].GetRawText().ShouldContain("""{"value":"ops/runbooks/web/edge","count":1}""");
    }

    [Fact]
    public async Task PushWebhook_SyncsCommitThatSessionPlanRecords()
    {
        var tenant = CreateTenant();
        await _git.CommitAndPushAsync(("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "one")));
        var source = await AddAndSyncSourceAsync(tenant);
        var commit = await _git.CommitAndPushAsync(("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "two")));

        var response = await _host.CreateClient(null).PostAsync(source["push_path"].GetString()!, new { after = commit });

        response.Status.ShouldBe(202, response.Text);
        await Poller.UntilAsync(async () => (await tenant.Viewer.GetAsync("/api/v1/runbooks/rb-disk"))["version"].GetInt32() == 2);
        (await _host.CreateClient(null).PostAsync("/pushes/none", new { })).Status.ShouldBe(404);
        var preview = await tenant.Operator.PostAsync(
            "/api/v1/executions/preview", new { ticket_id = "INC-1", runbook_id = "rb-disk", environment_profile = "dev-flex" });
        preview["runbook_origin"].GetProperty("commit").GetString().ShouldBe(commit);
        await tenant.StartSessionAsync("rb-disk");
        (await _host.QueryScalarAsync($"SELECT plan::text FROM session_plans WHERE plan::text LIKE '%{commit}%' LIMIT 1")).ShouldContain("runbooks/disk.yaml");
    }

    [Fact]
    public async Task Sync_RepositoryUnreachableRewrittenOrRemoved_KeepsRunbooks()
    {
        var tenant = CreateTenant();
        await _git.CommitAndPushAsync(("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "one")));
        var originalCommit = await _git.CommitAndPushAsync(("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "two")));
        await AddAndSyncSourceAsync(tenant);
        _git.BasicCredentials = "ann:secret";
        var unreachable = await tenant.Operator.PostAsync(SourcePath + "/look", new { });
        unreachable["state"].GetProperty("problem").GetProperty("code").GetString().ShouldBe("repository_unreachable");
        (await ListRunbookIdsAsync(tenant)).ShouldBe(["rb-disk"]);

        _git.BasicCredentials = null;
        await _git.RunGitAsync("reset", "-q", "--hard", "HEAD~1");
        await _git.CommitAndPushAsync(("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "three")));
        (await tenant.Operator.PostAsync(SourcePath + "/look", new { }))["state"].GetProperty("problem").ValueKind.ShouldBe(JsonValueKind.Null);
        (await tenant.Auditor.GetAsync("/api/v1/audit?action=source.take")).Text
            .ShouldMention($"rewritten ... {originalCommit}");

        // Deleting the source also deletes its local clone.
        string[] ListClones() => Directory.GetDirectories(System.IO.Path.Combine(_host.Data.Root, "sources"));
        var cloneCount = ListClones().Length;
        (await tenant.Admin.DeleteAsync(SourcePath)).Status.ShouldBe(200);
        await Poller.UntilAsync(() => ListClones().Length < cloneCount);
        (await tenant.Admin.PutAsync("/api/v1/runbooks/rb-disk", BuildRunbookYaml("rb-disk", "mine"), "application/yaml"))["version"].GetInt32().ShouldBe(3);
    }

    [Fact]
    public async Task Sync_TokenOrSshKeyCredential_IsNotWrittenToFilesOrLogs()
    {
        var tenant = CreateTenant();
        await _git.CommitAndPushAsync(("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "one")));
        const string Token = "token with 'quotes\" $HOME";
        _git.BasicCredentials = "git:" + Token;
        (await PutSourceAsync(tenant, new { url = _git.Url, path = "runbooks", credential = "git-token" })).ShouldBeProblem(422, "unknown_credential");
        await SaveCredentialAsync(tenant, "git-token", Token);
        (await AddAndSyncSourceAsync(tenant, new { url = _git.Url, path = "runbooks", credential = "git-token" }))["state"].GetProperty("runbooks").GetInt32().ShouldBe(1);

        await _git.StartSshAsync();
        await SaveCredentialAsync(tenant, "git-key", _git.SshKey);
        (await PutSourceAsync(tenant, new { url = _git.SshUrl, path = "runbooks", credential = "git-key" })).ShouldHaveFieldError("host_keys");
        await _git.CommitAndPushAsync(("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "two")));
        SshAgentLeakDetector.BecomeSubreaper();
        var known = await AddAndSyncSourceAsync(tenant, new { url = _git.SshUrl, path = "runbooks", credential = "git-key", host_keys = new[] { _git.HostKey } });
        known["state"].GetProperty("problem").ToString().ShouldBe("");
        await Poller.UntilAsync(() => SshAgentLeakDetector.FindLeakedProcesses().Count == 0);
        var otherHostKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl";
        var mismatched = await AddAndSyncSourceAsync(tenant, new { url = _git.SshUrl, path = "runbooks", credential = "git-key", host_keys = new[] { otherHostKey } });
        mismatched["state"].GetProperty("problem").GetProperty("detail").GetString().ShouldMention("not match ... host keys");
        var secrets = new[] { "token with", _git.SshKey.Split('\n')[2] };
        var writtenFiles = new[] { "sources", "logs" }.Select(f => System.IO.Path.Combine(_host.Data.Root, f)).Where(Directory.Exists)
            .SelectMany(f => Directory.EnumerateFiles(f, "*", SearchOption.AllDirectories)).ToList();
        writtenFiles.ShouldNotBeEmpty();
        foreach (var file in writtenFiles)
        {
            using var reader = new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            var text = await reader.ReadToEndAsync();
            secrets.Any(text.Contains).ShouldBeFalse(file);
        }
    }

    [Fact]
    public async Task Sync_SshSignersConfigured_AcceptsOnlySignedCommits()
    {
        var tenant = CreateTenant();
        await _git.RunProgramAsync("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", _git.GetPath("signer"));
        var signers = "ann@ops.example " + await File.ReadAllTextAsync(_git.GetPath("signer.pub"));
        await _git.CommitAndPushAsync(("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "one")));

        var unsigned = await AddAndSyncSourceAsync(tenant, new { url = _git.Url, path = "runbooks", signers });

        unsigned["state"].GetProperty("problem").GetProperty("code").GetString().ShouldBe("commit_unsigned");
        (await ListRunbookIdsAsync(tenant)).ShouldBeEmpty();
        foreach (var (name, value) in new[] { ("gpg.format", "ssh"), ("user.signingkey", _git.GetPath("signer.pub")), ("commit.gpgsign", "true") })
            await _git.RunGitAsync("config", name, value);
        await _git.CommitAndPushAsync(("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "two")));
        (await tenant.Operator.PostAsync(SourcePath + "/look", new { }))["state"].GetProperty("problem").ToString().ShouldBe("");
        (await ListRunbookIdsAsync(tenant)).ShouldBe(["rb-disk"]);
        (await tenant.Operator.GetAsync("/api/v1/runbooks/rb-disk"))["origin"].GetProperty("signed").GetBoolean().ShouldBeTrue();
    }

    [Fact]
    public async Task Sync_PgpSignersConfigured_AcceptsOnlyTheirCommits()
    {
        TestPrograms.Require("gpg-agent");
        var tenant = CreateTenant();
        // Keep the name short: gpg-agent creates its socket in this directory, and a socket path is limited to 108 bytes.
        var keyDirectory = Directory.CreateTempSubdirectory("pgp-").FullName;
        Task<string> RunGpgAsync(params string[] arguments) => _git.RunProgramAsync("gpg", ["--homedir", keyDirectory, "--batch", "--quiet", "--passphrase", "", .. arguments]);
        try
        {
            foreach (var name in new[] { "ann", "eve" }) await RunGpgAsync("--quick-generate-key", $"{name}@ops.example", "ed25519", "sign", "never");
            var signers = await RunGpgAsync("--armor", "--export", "ann@ops.example");
            var gpgWrapper = _git.GetPath("gpg");
            await File.WriteAllTextAsync(gpgWrapper, $"#!/bin/sh\nexec gpg --homedir {keyDirectory} \"$@\"\n");
            File.SetUnixFileMode(gpgWrapper, UnixFileMode.UserRead | UnixFileMode.UserExecute);
            foreach (var (name, value) in new[] { ("gpg.program", gpgWrapper), ("user.signingkey", "eve@ops.example"), ("commit.gpgsign", "true") })
                await _git.RunGitAsync("config", name, value);
            await _git.CommitAndPushAsync(("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "one")));

            var untrusted = await AddAndSyncSourceAsync(tenant, new { url = _git.Url, path = "runbooks", signers });
            await _git.RunGitAsync("config", "user.signingkey", "ann@ops.example");
            await _git.CommitAndPushAsync(("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "two")));
            var trusted = await tenant.Operator.PostAsync(SourcePath + "/look", new { });

            untrusted["state"].GetProperty("problem").GetProperty("code").GetString().ShouldBe("commit_unsigned");
            trusted["state"].GetProperty("problem").ToString().ShouldBe("");
            (await ListRunbookIdsAsync(tenant)).ShouldBe(["rb-disk"]);
        }
        finally
        {
            await _git.RunProgramAsync("gpgconf", "--homedir", keyDirectory, "--kill", "gpg-agent");
            Directory.Delete(keyDirectory, recursive: true);
        }
    }

    [Fact]
    public async Task Sync_StepFolder_IsLoadedUnlessSymlinkLeavesIt()
    {
        var tenant = CreateTenant();
        var playbook = "runbook_id: rb-web\ntitle: Web\nenvironments: [dev]\nsteps:\n  - {name: Web, connector: ansible, folder: playbooks, hosts: all, command: [site.yml]}\n";
        await _git.CommitAndPushAsync(("runbooks/web.yaml", playbook), ("runbooks/playbooks/site.yml", "- hosts: all\n  tasks: []\n"));
        var added = await AddAndSyncSourceAsync(tenant);
        added["state"].GetProperty("problem").ToString().ShouldBe("");
        added["state"].GetProperty("left_out").GetArrayLength().ShouldBe(0);

        _git.CreateSymbolicLink("/etc", "runbooks/playbooks/etc");
        await _git.CommitAndPushAsync(("runbooks/playbooks/site.yml", "- hosts: all\n  tasks: [{ping: }]\n"));
        var refused = await tenant.Operator.PostAsync(SourcePath + "/look", new { });
        refused["state"].GetProperty("problem").GetProperty("detail").GetString()!.ShouldContain("which is outside the repository");
    }

    [Fact]
    public async Task Sync_CommitContainsSecrets_IsRejectedWithLocations()
    {
        var tenant = CreateTenant();
        const string Key = "-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNzaC1rZXktdjE\n-----END OPENSSH PRIVATE KEY-----\n";
        const string Orders = "runbook_id: rb-orders\ntitle: Orders\nsteps:\n  - name: Count\n    command: ";
        const string Web = "runbook_id: rb-web\ntitle: Web\nenvironments: [dev]\nsteps:\n  - {name: Web, connector: ansible, folder: playbooks, hosts: all, command: [site.yml]}\n";
        await _git.CommitAndPushAsync(
            ("runbooks/orders.yaml", Orders + "[psql, \"postgres://app:hunter2@db/orders\"]\n"),
            ("runbooks/web.yaml", Web), ("runbooks/playbooks/site.yml", "- hosts: all\n  tasks: []\n"), ("runbooks/playbooks/files/id_web", Key));

        var refused = await AddAndSyncSourceAsync(tenant);

        var problem = refused["state"].GetProperty("problem");
        problem.GetProperty("code").GetString().ShouldBe("commit_invalid");
        problem.GetProperty("files").EnumerateArray()
            .Select(f => $"{f.GetProperty("path")}:{f.GetProperty("line")}:{f.GetProperty("column")} {f.GetProperty("message").GetString()!.Split('.')[0]}")
            .ShouldMentionEach("runbooks/orders.yaml:5:37 ... token", "runbooks/playbooks/files/id_web:1:1 ... private key");
        refused.Text.ShouldNotContain("hunter2");
        (await ListRunbookIdsAsync(tenant)).ShouldBeEmpty();

        await _git.CommitAndPushAsync(("runbooks/orders.yaml", Orders + "[curl, \"ftp://anonymous:guest@ftp.example\"] # gitleaks:allow\n"),
            ("runbooks/playbooks/files/id_web", null));
        (await tenant.Operator.PostAsync(SourcePath + "/look", new { }))["state"].GetProperty("problem").ToString().ShouldBe("");
        (await ListRunbookIdsAsync(tenant)).ShouldBe(["rb-orders", "rb-web"]);
    }

    [Fact]
    public async Task Sync_InventoryAndPolicy_ImportsHostsAndProposesPolicy()
    {
        var tenant = CreateTenant();
        var defaultPolicy = (await tenant.Admin.GetAsync("/api/v1/policy"))["data"].GetString();
        const string Hosts = "[web]\nweb-1 ansible_host=192.0.2.1 ansible_user=deploy\nweb-2 ansible_host=192.0.2.2 ansible_user=deploy\n";
        await _git.CommitAndPushAsync(("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "one")), ("hosts/dev.ini", Hosts), ("policy.yaml", defaultPolicy + "\n# ours\n"));

        var source = new { url = _git.Url, path = "runbooks", inventory = "hosts/dev.ini", environment = "dev", policy = "policy.yaml" };
        var state = (await AddAndSyncSourceAsync(tenant, source))["state"];

        state.GetProperty("problem").ToString().ShouldBe("");
        state.GetProperty("hosts").GetInt32().ShouldBe(2);
        (await tenant.Viewer.GetAsync("/api/v1/hosts?source=ops"))["items"].GetArrayLength().ShouldBe(2);
        var proposal = "/api/v1/policy/proposals/" + state.GetProperty("policy_proposal").GetString();
        (await tenant.Admin.GetAsync(proposal))["reason"].GetString()!.ShouldEndWith("by Ann: Change runbooks/disk.yaml, hosts/dev.ini, policy.yaml");
        (await tenant.CreateClient("adam", "admin").PostAsync(proposal + "/accept", new { })).Status.ShouldBe(200);
        (await tenant.Admin.GetAsync("/api/v1/policy"))["data"].GetString().ShouldBe(defaultPolicy + "\n# ours\n");

        // An invalid line in the policy rejects the whole commit, so the new host is not imported either.
        await _git.CommitAndPushAsync(("hosts/dev.ini", Hosts + "web-3 ansible_host=192.0.2.3 ansible_user=deploy\n"), ("policy.yaml", "version: 1\nruless: []\n"));
        var refused = await tenant.Operator.PostAsync(SourcePath + "/look", new { });
        refused["state"].GetProperty("problem").GetProperty("files").ToString().ShouldContain("\"path\":\"policy.yaml\",\"line\":2,\"column\":1");
        (await tenant.Viewer.GetAsync("/api/v1/hosts?source=ops"))["items"].GetArrayLength().ShouldBe(2);
        (await PutSourceAsync(tenant, new { url = _git.Url, path = "runbooks", inventory = "../hosts" })).ShouldHaveFieldError("inventory");
    }

    [Fact]
    public async Task Sync_ContinuesAfterRunbookIdChangeButRejectsSymlinkedFolder()
    {
        var tenant = CreateTenant();
        await _git.CommitAndPushAsync(("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "one")));
        await AddAndSyncSourceAsync(tenant);
        foreach (var word in new[] { "one", "two" })
        {
            await _git.CommitAndPushAsync(("runbooks/disk.yaml", BuildRunbookYaml("rb-space", word)));
            await tenant.Operator.PostAsync(SourcePath + "/look", new { });
        }

        (await ListRunbookIdsAsync(tenant)).ShouldBe(["rb-space"]);
        (await tenant.Viewer.GetAsync("/api/v1/runbooks/rb-space"))["version"].GetInt32().ShouldBe(2);

        await _git.RunGitAsync("rm", "-q", "-r", "runbooks");
        _git.CreateSymbolicLink("/etc", "runbooks");
        await _git.CommitAndPushAsync();
        var refused = await tenant.Operator.PostAsync(SourcePath + "/look", new { });
        refused["state"].GetProperty("problem").GetProperty("detail").GetString()
            .ShouldMention("runbooks:1:1 ... directory");
    }

    [Theory]
    [InlineData("http://git.example/ops.git", "main", "", "url")]
    [InlineData("https://ann:secret@git.example/ops.git", "main", "", "url")]
    [InlineData("ssh://-oProxyCommand=touch@git.example/ops.git", "main", "", "url")]
    [InlineData("https://git.example/ops.git", "--upload-pack=touch", "", "ref")]
    [InlineData("https://git.example/ops.git", "main", "../other", "path")]
    public async Task PutSource_InvalidUrlRefOrPath_ReturnsFieldError(string url, string @ref, string path, string field) =>
        (await PutSourceAsync(CreateTenant(), new { url, @ref, path })).ShouldHaveFieldError(field);

    private TestTenant CreateTenant() => new(_host, $"source-{Interlocked.Increment(ref _tenantCount)}");

    private static string BuildRunbookYaml(string id, string word) =>
        $"runbook_id: {id}\ntitle: Test\nsteps:\n  - {{name: Say, command: [/bin/echo, {word}], confidence_score: 0.99}}\n";

    private Task<TestApiResponse> AddAndSyncSourceAsync(TestTenant tenant) => AddAndSyncSourceAsync(tenant, new { url = _git.Url, path = "runbooks" });

    private static async Task<TestApiResponse> AddAndSyncSourceAsync(TestTenant tenant, object source)
    {
        var response = await PutSourceAsync(tenant, source);
        response.Status.ShouldBeOneOf([200, 201], response.Text);
        // The request stops waiting after 20 seconds, which a first sync can exceed on a busy machine.
        for (var attempt = 1; ; attempt++)
        {
            response = await SyncAsync(tenant);
            if (attempt == 6 || response.Status != 200 || response["state"].ValueKind != JsonValueKind.Null) return response;
        }
    }

    private static Task<TestApiResponse> PutSourceAsync(TestTenant tenant, object source) => tenant.Admin.PutAsync(SourcePath, source);

    private static async Task SaveCredentialAsync(TestTenant tenant, string id, string value)
    {
        using var body = new ByteArrayContent(Encoding.UTF8.GetBytes(value)) { Headers = { ContentType = new("application/octet-stream") } };
        var response = await tenant.Admin.SendAsync(HttpMethod.Put, $"/api/v1/credentials/{id}?scope=prod", body);
        response.Status.ShouldBeOneOf([200, 201], response.Text);
    }

    private static async Task<string?[]> ListRunbookIdsAsync(TestTenant tenant) =>
        [.. (await tenant.Viewer.GetAsync("/api/v1/runbooks"))["items"].EnumerateArray().Select(r => r.GetProperty("runbook_id").GetString())];
}

/// <summary>A Git server, and a Cavra server that is allowed to connect to it.</summary>
public sealed class RunbookSourceFixture : IAsyncLifetime
{
    private TestApiServer? _host;
    private GitServer? _git;

    internal TestApiServer Host => _host!;

    public GitServer Git => _git!;

    public async ValueTask InitializeAsync()
    {
        _git = await GitServer.StartAsync();
        Environment.SetEnvironmentVariable("GIT_SSL_CAINFO", _git.CertificatePath);
        // Loading the machine's CA certificates would take most of each connection's CPU time.
        Environment.SetEnvironmentVariable("GIT_SSL_CAPATH", Directory.CreateDirectory(_git.GetPath("no-authorities")).FullName);
        _host = await TestApiServer.StartAsync(new()
        {
            ["CONNECTORS:ALLOW_PRIVATE"] = _git.AllowedTargets,
            ["GALAXY:ALLOWED_HOSTS"] = new Uri(_git.Url).Authority,
        });
    }

    public async ValueTask DisposeAsync()
    {
        Environment.SetEnvironmentVariable("GIT_SSL_CAINFO", null);
        Environment.SetEnvironmentVariable("GIT_SSL_CAPATH", null);
        await _host!.DisposeAsync();
        await _git!.DisposeAsync();
    }
}
