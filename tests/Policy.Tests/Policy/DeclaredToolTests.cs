using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Plans.ProductionPlanFixture;

namespace Cavra.Actors.Policy;

public sealed class DeclaredToolTests
{
    private static readonly PolicyData ToolPolicy = LoadPolicy("""
        tools:
          - program: poolctl
            reads: [status, -s, health, osd pool get * *, df ...]
            options: [--format=, --verbose]
            profiles: [prod-standard]
        """);

    [Theory]
    [InlineData("poolctl status", "automatic")]
    [InlineData("poolctl -s --format json --verbose | jq .health", "automatic")]
    [InlineData("poolctl --format=json df detail", "automatic")]
    [InlineData("pool=rbd; timeout 5 /usr/bin/poolctl osd pool get $pool size", "automatic")]
    [InlineData("echo y | poolctl status", "approval")]
    [InlineData("poolctl health mute OSD_DOWN", "policy_denied")]
    [InlineData("poolctl status -o /tmp/out", "policy_denied")]
    [InlineData("poolctl df -o /tmp/out", "policy_denied")]
    [InlineData("poolctl df -- -o", "policy_denied")]
    [InlineData("poolctl --format status osd purge 0", "policy_denied")]
    [InlineData("poolctl status --format --out-file=x", "policy_denied")]
    [InlineData("poolctl osd pool get rbd", "policy_denied")]
    [InlineData("poolctl STATUS", "policy_denied")]
    [InlineData("poolctl df $(cat f)", "policy_denied")]
    [InlineData("poolctl df \"$(cat f)\"", "policy_denied")]
    [InlineData("/tmp/poolctl status", "policy_denied")]
    [InlineData("poolctl status > /tmp/out", "rollback_required")]
    public void Compile_DeclaredTool_AllowsOnlyItsReads(string script, string expected) =>
        GetOutcome(CreateRequest(ToolPolicy, FormatScriptStep(script))).ShouldBe(expected);

    [Theory]
    [InlineData("status", EnvironmentProfile.ProdStandard, true)]
    [InlineData("status", EnvironmentProfile.StagingStandard, false)]
    [InlineData("purge", EnvironmentProfile.ProdStandard, false)]
    public void WriteOpaInput_DeclaredTool_IsMarkedOnlyWhereItIsAllowed(string subcommand, EnvironmentProfile profile, bool isMarked)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer))
            OpaInputWriter.Write(json, new() { Profile = profile, Command = new() { Argv = ["poolctl", subcommand] }, ToolDeclarations = ToolPolicy });

        Encoding.UTF8.GetString(buffer.ToArray()).Contains("\"declared_tool\":true", StringComparison.Ordinal).ShouldBe(isMarked);
    }

    [Fact]
    public void Compile_ProfileNotListed_IsDenied() =>
        GetOutcome(CreateRequest(ToolPolicy, "{name: Work, command: [poolctl, status]}") with { Profile = EnvironmentProfile.StagingStandard })
            .ShouldBe("policy_denied");

    [Theory]
    [InlineData("{program: bash, reads: ['...']}", "bash runs other commands")]
    [InlineData("{program: timeout, reads: ['...']}", "timeout runs other commands")]
    [InlineData("{program: eval, reads: ['...']}", "eval runs other commands")]
    [InlineData("{program: /opt/poolctl, reads: [status]}", "a name without a directory")]
    [InlineData("{program: poolctl, reads: [osd ... ls]}", "'...' must be the last word")]
    [InlineData("{program: poolctl, reads: [status -v], options: [-v]}", "also listed in `options`")]
    [InlineData("{program: poolctl, reads: [status], options: [format]}", "an option such as -v")]
    public void Load_InvalidTool_NamesTheProblem(string tool, string expected)
    {
        PolicyData.Load($"{PolicyData.Default.Text}\ntools: [{tool}]\n", out var problems).ShouldBeNull();

        problems.ShouldHaveSingleItem().Message.ShouldContain(expected);
    }
}
