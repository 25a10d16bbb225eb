using Cavra.Actors.Hosts.Commands;
using Cavra.Actors.Policy;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Workers;

namespace Cavra.Actors.Plans;

public sealed partial class HostChangePlanTests
{
    [Theory]
    [InlineData("cd /srv/network && docker compose pull && docker compose up -d api")]
    [InlineData("sudo docker compose -f /srv/a.yml --env-file=/srv/.env -p shop down --remove-orphans")]
    [InlineData("TAG=1.5 docker compose up --wait")]
    [InlineData("GIT_SHA=3f9a docker compose up -d")]
    [InlineData("docker compose up -d && docker image prune -f")]
    [InlineData("docker container restart -t 5 ssh")]
    public void Compile_KnownDockerCommand_IsUndoneByUpgradedWorkers(string command)
    {
        var plan = Compile(FormatStep(command), infers: true).Plan!;

        plan.Steps[0].HostChange!.HasContainers.ShouldBeTrue();
        plan.Requirements.Capabilities.ShouldContain(StandardWorker.Capability);
    }

    [Theory]
    [InlineData("docker compose up -d --build")]
    [InlineData("docker compose up")]
    [InlineData("docker compose up -d --yes")]
    [InlineData("docker compose -f oci://example.org/shop up -d")]
    [InlineData("docker --context far compose up -d")]
    [InlineData("DOCKER_HOST=ssh://far docker compose up -d")]
    [InlineData("docker-compose up -d")]
    [InlineData("podman compose up -d")]
    [InlineData("docker stack deploy -c a.yml shop")]
    public void Compile_OtherDockerCommand_HasNeitherListNorUndo(string command)
    {
        var step = Compile(FormatStep(command, "rollback: auto")).Plan!.Steps[0];

        step.Decision.Verdict.ShouldBe(Verdict.Deny);
        HostCommandAnalyzer.ReadMatches(step.Command).Calls.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("docker image prune -f")]
    [InlineData("docker compose up -d && docker image prune -af")]
    [InlineData("GIT_SHA=3f9a touch /srv/a")]
    public void Compile_CleanupOrVersionOutsideADeployment_HasNoUndo(string command) =>
        Compile(FormatStep(command, "rollback: auto")).Plan!.Steps[0].Decision.Verdict.ShouldBe(Verdict.Deny);

    [Theory]
    [InlineData("docker image prune -f", true)]
    [InlineData("sudo docker image prune --force", true)]
    [InlineData("docker image prune -af", false)]
    [InlineData("docker image prune -f --all", false)]
    public void IsImageCleanup_Prune_CoversOnlyUntaggedImages(string command, bool expected) =>
        ReloadDetector.IsImageCleanup(Compile(FormatStep(command, "irreversible: true")).Plan!.Steps[0]).ShouldBe(expected);

    [Fact]
    public void Compile_DockerCommandWithListedFiles_RestoresOnlyThoseAsInRelease1() =>
        Compile(FormatStep("docker compose up -d", "rollback: auto, files: [/srv/a]")).Plan!.Steps[0].HostChange!.HasContainers.ShouldBeFalse();

    [Theory]
    [InlineData("compose up -d --scale api=2", false, false)]
    [InlineData("compose up -d --scale api=0", true, false)]
    [InlineData("compose scale web=2 api=0", true, false)]
    [InlineData("compose down", true, false)]
    [InlineData("compose down -v", true, true)]
    [InlineData("volume rm data", true, true)]
    [InlineData("system prune --volumes", true, true)]
    public void Compile_DockerCommand_IsDecidedByItsEffect(string arguments, bool stops, bool deletesData)
    {
        var rules = Compile(FormatStep($"docker {arguments}", "irreversible: true")).Plan!.Steps[0].Decision.Rules;

        rules.Any(rule => rule.Id == "destructive.orchestrators").ShouldBe(stops);
        rules.Any(rule => rule.Id == "destructive.volumes").ShouldBe(deletesData);
    }

    [Theory]
    [InlineData("config -q", true)]
    [InlineData("config --services", true)]
    [InlineData("stats --no-stream", true)]
    [InlineData("--env-file .env.prod ps", true)]
    [InlineData("--project-directory /srv/shop ps", true)]
    [InlineData("config", false)]
    [InlineData("config --quiet=false", false)]
    [InlineData("config -q -o /etc/a", false)]
    [InlineData("-f - config --images", false)]
    [InlineData("--env-file /home/deploy/.pgpass ps", false)]
    public void Compile_ComposeRead_JustRunsUnlessItCanShowValues(string arguments, bool justRuns)
    {
        var step = Compile(FormatStep($"docker compose {arguments}")).Plan!.Steps[0];

        (step is { Decision.Verdict: Verdict.Allow, IsProvenReadOnly: true }).ShouldBe(justRuns);
    }
}
