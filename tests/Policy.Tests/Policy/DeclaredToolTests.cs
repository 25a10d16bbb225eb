using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;
using static Cavra.Actors.Plans.ProductionPlanFixture;

namespace Cavra.Actors.Policy;

public sealed class DeclaredToolTests
{
    private static readonly PolicyData CephPolicy = LoadPolicy("""
        tools:
          - program: ceph
            reads: [status, -s, health, osd pool get * *, df ...]
            options: [--format=, --verbose]
            profiles: [prod-standard]
        """);

    [Theory]
    [InlineData("ceph status", "automatic")]
    [InlineData("ceph -s --format json --verbose | jq .health", "automatic")]
    [InlineData("ceph --format=json df detail", "automatic")]
    [InlineData("pool=rbd; timeout 5 /usr/bin/ceph osd pool get $pool size", "automatic")]
    [InlineData("echo y | ceph status", "approval")]
    [InlineData("ceph health mute OSD_DOWN", "policy_denied")]
    [InlineData("ceph status -o /tmp/out", "policy_denied")]
    [InlineData("ceph df -o /tmp/out", "policy_denied")]
    [InlineData("ceph df -- -o", "policy_denied")]
    [InlineData("ceph --format status osd purge 0", "policy_denied")]
    [InlineData("ceph status --format --out-file=x", "policy_denied")]
    [InlineData("ceph osd pool get rbd", "policy_denied")]
    [InlineData("ceph STATUS", "policy_denied")]
    [InlineData("ceph df $(cat f)", "policy_denied")]
    [InlineData("ceph df \"$(cat f)\"", "policy_denied")]
    [InlineData("/tmp/ceph status", "policy_denied")]
    [InlineData("ceph status > /tmp/out", "rollback_required")]
    public void Compile_DeclaredTool_AllowsOnlyItsReads(string script, string expected) =>
        GetOutcome(CreateRequest(CephPolicy, FormatScriptStep(script))).ShouldBe(expected);

    [Theory]
    [InlineData("status", EnvironmentProfile.ProdStandard, true)]
    [InlineData("status", EnvironmentProfile.StagingStandard, false)]
    [InlineData("purge", EnvironmentProfile.ProdStandard, false)]
    public void WriteOpaInput_DeclaredTool_IsMarkedOnlyWhereItIsAllowed(string subcommand, EnvironmentProfile profile, bool isMarked)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer))
            OpaInputWriter.Write(json, new() { Profile = profile, Command = new() { Argv = ["ceph", subcommand] }, ToolDeclarations = CephPolicy });

        Encoding.UTF8.GetString(buffer.ToArray()).Contains("\"declared_tool\":true", StringComparison.Ordinal).ShouldBe(isMarked);
    }

    [Fact]
    public void Compile_ProfileNotListed_IsDenied() =>
        GetOutcome(CreateRequest(CephPolicy, "{name: Work, command: [ceph, status]}") with { Profile = EnvironmentProfile.StagingStandard })
            .ShouldBe("policy_denied");

    [Theory]
    [InlineData("{program: bash, reads: ['...']}", "bash runs other commands")]
    [InlineData("{program: timeout, reads: ['...']}", "timeout runs other commands")]
    [InlineData("{program: eval, reads: ['...']}", "eval runs other commands")]
    [InlineData("{program: /opt/ceph, reads: [status]}", "a name without a directory")]
    [InlineData("{program: ceph, reads: [osd ... ls]}", "'...' must be the last word")]
    [InlineData("{program: ceph, reads: [status -v], options: [-v]}", "also listed in `options`")]
    [InlineData("{program: ceph, reads: [status], options: [format]}", "an option such as -v")]
    public void Load_InvalidTool_NamesTheProblem(string tool, string expected)
    {
        PolicyData.Load($"{PolicyData.Default.Text}\ntools: [{tool}]\n", out var problems).ShouldBeNull();

        problems.ShouldHaveSingleItem().Message.ShouldContain(expected);
    }
}
