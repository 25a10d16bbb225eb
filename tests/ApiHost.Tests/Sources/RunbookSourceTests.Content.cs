using System.Collections.Concurrent;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Installation.Files;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.ApiHost.Tests.Sources;

// Submodules, links and Git LFS. A synced folder must equal the same folder in a clone made by git.
public sealed partial class RunbookSourceTests
{
    private const string PlaybookRunbook =
        "runbook_id: rb-web\ntitle: Web\nenvironments: [dev]\nsteps:\n  - {name: Web, connector: ansible, folder: ../play, hosts: all, command: [site.yml]}\n";

    [Fact]
    public async Task Sync_ScriptThatPolicyDenies_IsReported()
    {
        const string Runbook = "runbook_id: rb-drop\nenvironments: [prod]\nsteps: [{name: Drop, folder: ops, command: [sh, drop.sh]}]\n";
        await _git.CommitAndPushAsync(("runbooks/drop.yaml", Runbook), ("runbooks/ops/drop.sh", "dropdb shop\n"));

        var added = await AddAndSyncSourceAsync(CreateTenant());

        added["state"].GetProperty("warnings")[0].ToString().ShouldMention("runbooks/drop.yaml ... denied in prod ... drop.sh ... sql.dropdb");
    }

    [Fact]
    public async Task Sync_NestedSubmodulesLinksAndAttributes_MatchARecursiveClone()
    {
        var tenant = CreateTenant();
        var inner = await CreateSubmoduleRepositoryAsync(("main.yml", "- ping:\n"));
        await AddSubmoduleAsync("tasks", "../" + inner.Name, inner.Commit);
        var role = await CreateSubmoduleRepositoryAsync(("README.md", "# Role\n"));
        await AllowPartialCloneAsync();
        await AddSubmoduleAsync("roles/harden", "../" + role.Name, role.Commit);
        await AddSubmoduleAsync("website/theme", "../missing.git", role.Commit);
        await PushPlaybookAsync((".gitattributes", "*.bat eol=crlf\n"), ("play/run.bat", "a\nb\n"), ("shared/disk.yaml", BuildRunbookYaml("rb-disk", "one")));
        _git.CreateSymbolicLink("../roles", "play/roles");
        _git.CreateSymbolicLink("../shared/disk.yaml", "runbooks/disk.yaml");
        _git.CreateSymbolicLink("web.yaml", "runbooks/alias.yaml");
        _git.CreateSymbolicLink(".", "runbooks/self");
        await _git.CommitAndPushAsync();
        await SaveCredentialAsync(tenant, "token", "secret");
        _git.BasicCredentials = "git:secret";

        GetProblem(await AddAndSyncSourceAsync(tenant, new { url = _git.Url, path = "runbooks", credential = "token" })).ShouldBe("");

        (await ListRunbookIdsAsync(tenant)).ShouldBe(["rb-disk", "rb-web"]);
        var clone = _git.RepositoryPath + ".clone";
        await _git.RunProgramAsync("git", "-c", "protocol.file.allow=always", "clone", "-q", "--recurse-submodules=roles", _git.RepositoryPath, clone);
        File.Exists(clone + "/play/roles/harden/tasks/main.yml").ShouldBeTrue();
        await _git.RunProgramAsync("cp", "-RL", clone + "/play", clone + "/expected");
        await AssertSyncedFolderAsync(tenant, clone + "/expected");
    }

    [Fact]
    public async Task Sync_SubmoduleOnAnotherServer_IsCheckedAndGetsNoCredential()
    {
        var tenant = CreateTenant();
        var role = await CreateSubmoduleRepositoryAsync(("tasks/main.yml", "- ping:\n"));
        await SaveCredentialAsync(tenant, "token", "secret");
        _git.BasicCredentials = "git:secret";
        var authorizations = new ConcurrentQueue<string>();
        _git.Interceptor = context =>
        {
            if (IsForSecondServer(context)) authorizations.Enqueue(context.Request.Headers.Authorization.ToString());
            return Task.FromResult(false);
        };
        async Task<string> SyncWithSubmoduleAsync(string origin)
        {
            await AddSubmoduleAsync("play/role", $"{origin}/{role.Name}", role.Commit);
            await PushPlaybookAsync();
            return GetProblem(await AddAndSyncSourceAsync(tenant, new { url = _git.Url, path = "runbooks", credential = "token" }));
        }

        (await SyncWithSubmoduleAsync(_git.SecondOrigin)).ShouldStartWith("submodule_unavailable: Cannot fetch the submodule play/role");
        authorizations.Distinct().ShouldBe([""]);
        (await SyncWithSubmoduleAsync(UnlistedOrigin)).ShouldContain("is not a public address");
        var withPassword = await SyncWithSubmoduleAsync(_git.SecondOrigin.Replace("//", "//ann:hunter2@", StringComparison.Ordinal));
        withPassword.ShouldContain("without a password");
        withPassword.ShouldNotContain("hunter2");
        await _git.RunGitAsync("config", "-f", ".gitmodules", "submodule.play/role.update", "none");
        (await SyncWithSubmoduleAsync(_git.SecondOrigin)).ShouldMention("play/role ... .gitmodules");
        (await ListRunbookIdsAsync(tenant)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Sync_LfsFileOverHttpsAndSsh_MatchesGitLfs()
    {
        TestPrograms.Require("git-lfs");
        var lfs = await PushLfsFileAsync();
        var clone = _git.RepositoryPath + ".clone";
        await _git.RunProgramAsync("git", "clone", "-q", "-c", "filter.lfs.process=git-lfs filter-process", _git.Url, clone);
        (await File.ReadAllTextAsync(clone + "/play/agent.bin")).ShouldBe(lfs.ServedContent);
        lfs.StorageAuthorizations.Clear();

        var tenant = CreateTenant();
        await SaveCredentialAsync(tenant, "token", "secret");
        lfs.RequiredAuthorization = "Basic " + Convert.ToBase64String("git:secret"u8);
        GetProblem(await AddAndSyncSourceAsync(tenant, new { url = _git.Url, path = "runbooks", credential = "token" })).ShouldBe("");
        await AssertSyncedFolderAsync(tenant, clone + "/play");

        tenant = CreateTenant();
        await _git.StartSshAsync();
        await SaveCredentialAsync(tenant, "key", _git.SshKey);
        lfs.RequiredAuthorization = "RemoteAuth ssh";
        var program = Path.Combine(Directory.CreateDirectory(_git.GetPath("bin")).FullName, "git-lfs-authenticate");
        var response = JsonSerializer.Serialize(new { href = _git.Url + "/info/lfs", header = new { Authorization = lfs.RequiredAuthorization } });
        await File.WriteAllTextAsync(program + ".txt", $"#!/bin/sh\ntest \"$*\" = '{_git.RepositoryPath} download' && echo '{response}'\n");
        await _git.RunProgramAsync("install", program + ".txt", program);
        var overSsh = new { url = _git.SshUrl, path = "runbooks", credential = "key", host_keys = new[] { _git.HostKey } };
        GetProblem(await AddAndSyncSourceAsync(tenant, overSsh)).ShouldBe("");
        await AssertSyncedFolderAsync(tenant, clone + "/play");
        lfs.StorageAuthorizations.ShouldBe(["", ""]);
    }

    [Fact]
    public async Task Sync_LfsContentIsWrongOrElsewhere_RefusesTheCommit()
    {
        var tenant = CreateTenant();
        var lfs = await PushLfsFileAsync();
        await SaveCredentialAsync(tenant, "token", "secret");
        lfs.ServedContent = lfs.ServedContent.ToUpperInvariant();
        var tampered = GetProblem(await AddAndSyncSourceAsync(tenant, new { url = _git.Url, path = "runbooks", credential = "token" }));
        tampered.ShouldStartWith("lfs_unavailable: Cannot download play/agent.bin from Git LFS");
        tampered.ShouldContain("does not match the hash");

        lfs.StorageOrigin = UnlistedOrigin;
        GetProblem(await SyncAsync(tenant)).ShouldContain("is not a public address");

        // This server would accept the source's credential if it were sent.
        lfs.RequiredAuthorization = "Basic " + Convert.ToBase64String("git:secret"u8);
        await _git.CommitAndPushAsync((".lfsconfig", $"[lfs]\nurl = {_git.SecondOrigin}/other.git/info/lfs\n"));
        GetProblem(await SyncAsync(tenant)).ShouldContain("responded with HTTP 401");
        (await ListRunbookIdsAsync(tenant)).ShouldBeEmpty();
    }

    // The test's own server, under a name that is not on the allowlist.
    private string UnlistedOrigin => _git.SecondOrigin.Replace("localhost", "127.0.0.1", StringComparison.Ordinal);

    private Task<string> PushPlaybookAsync(params (string Path, string? Text)[] files) =>
        _git.CommitAndPushAsync([("runbooks/web.yaml", PlaybookRunbook), ("play/site.yml", "- hosts: all\n  tasks: []\n"), .. files]);

    private async Task<LfsServerStandIn> PushLfsFileAsync()
    {
        var lfs = new LfsServerStandIn(_git);
        _git.Interceptor = lfs.HandleRequestAsync;
        await AllowPartialCloneAsync();
        var pointer = LfsServerStandIn.Pointer;
        await PushPlaybookAsync((".gitattributes", "*.bin filter=lfs -text\n"), ("play/agent.bin", pointer), ("play/not-tracked.txt", pointer));
        return lfs;
    }

    /// <summary>Commits the files to the current repository, and switches to a new one.</summary>
    private async Task<(string Name, string Commit)> CreateSubmoduleRepositoryAsync(params (string Path, string? Text)[] files)
    {
        var submodule = (Path.GetFileName(_git.RepositoryPath), await _git.CommitAndPushAsync(files));
        // The branch moves on, so the submodule's commit is not advertised.
        await _git.CommitAndPushAsync(("later.txt", "later"));
        await _git.ResetRepositoryAsync();
        return submodule;
    }

    private async Task AddSubmoduleAsync(string path, string url, string commit)
    {
        await _git.RunGitAsync("config", "-f", ".gitmodules", $"submodule.{path}.path", path);
        await _git.RunGitAsync("config", "-f", ".gitmodules", $"submodule.{path}.url", url);
        await _git.RunGitAsync("update-index", "--add", "--cacheinfo", $"160000,{commit},{path}");
        await _git.RunGitAsync("checkout", "--", path);
    }

    private static async Task AssertSyncedFolderAsync(TestTenant tenant, string expectedFolder, string? additions = null)
    {
        using var archive = FolderArchive.Create(expectedFolder, Path.GetTempPath(), maxBytes: 32 << 20, maxPartBytes: 10 << 20, additions);
        (await tenant.Viewer.GetAsync("/api/v1/runbooks/rb-web")).Text.ShouldContain(archive.Sha256);
    }
}
