using Cavra.Actors.Installation.Galaxy;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.ApiHost.Tests.Sources;

// Roles and collections are installed with the real ansible-galaxy.
public sealed partial class RunbookSourceTests
{
    [Fact]
    public async Task Sync_RequirementsWithLockFile_SavesPinnedContentAndRefusesOther()
    {
        TestPrerequisites.RequireSandbox();
        TestPrograms.Require("ansible-galaxy");
        var origin = new Uri(_git.Url).GetLeftPart(UriPartial.Authority);
        var role = await CreateSubmoduleRepositoryAsync(("meta/main.yml", "dependencies: []\n"), ("tasks/main.yml", "- ping:\n"));
        _git.Interceptor = GalaxyServerStandIn.HandleRequestAsync;
        await PushPlaybookAsync(("play/roles/own/tasks/main.yml", "[]\n"), ("play/requirements.yml", $$"""
            roles: [own, {name: web, src: "git+{{origin}}/{{role.Name}}", version: "{{role.Commit}}"}]
            collections: [{name: example.tools, source: "{{origin}}/api/"}]
            """), ("play/ansible.cfg", $"[galaxy]\nserver = {origin}/api/\n"));
        var folder = Path.Combine((await _git.RunGitAsync("rev-parse", "--show-toplevel")).Trim(), "play");
        var options = new GalaxyOptions([new Uri(origin).Authority]) { CaFile = _git.CertificatePath };
        using var installed = await InstalledRequirements.InstallAsync(folder, ["requirements.yml"], Path.GetTempPath(), options, CancellationToken.None);
        installed.LockLines.Select(line => line.Split(" sha256:")[0]).ShouldBe(["collection example.tools", "role web"]);
        await _git.CommitAndPushAsync(("play/requirements.lock", string.Join('\n', installed.LockLines)));
        var tenant = CreateTenant();

        GetProblem(await AddAndSyncSourceAsync(tenant, new { url = _git.Url, path = "runbooks" })).ShouldBe("");

        await AssertSyncedFolderAsync(tenant, folder, installed.OutputDirectory);
        await File.WriteAllLinesAsync(folder + "/requirements.lock", [installed.LockLines[0], "role web sha256:" + new string('0', 64)]);
        Should.Throw<IOException>(() => installed.VerifyLockFile(folder, isRequired: false)).Message.ShouldContain("role web does not match");
        File.Delete(folder + "/requirements.lock");
        Should.Throw<IOException>(() => installed.VerifyLockFile(folder, isRequired: true)).Message.ShouldContain("has no requirements.lock");
    }

    [Fact]
    public async Task InstallRequirements_ResultAboveSizeLimit_Fails()
    {
        TestPrograms.Require("ansible-galaxy");
        var folder = (await _git.RunGitAsync("rev-parse", "--show-toplevel")).Trim();
        // Even the archive of an empty installation has headers.
        var options = new GalaxyOptions([]) { MaxInstalledBytes = 100 };

        var error = await Should.ThrowAsync<IOException>(
            () => InstalledRequirements.InstallAsync(folder, [], Path.GetTempPath(), options, CancellationToken.None));

        error.Message.ShouldContain("roles and collections exceed");
    }

    [Fact]
    public async Task Sync_RequirementOnServerThatIsNotAllowed_RefusesCommitAndNamesTheServer()
    {
        TestPrograms.Require("ansible-galaxy");
        await PushPlaybookAsync(("play/roles/requirements.yml", $"- src: git+{_git.SecondOrigin}/role.git\n"));

        GetProblem(await AddAndSyncSourceAsync(CreateTenant(), new { url = _git.Url, path = "runbooks" }))
            .ShouldContain($"Downloads from {new Uri(_git.SecondOrigin).Authority} are not allowed");
    }
}
