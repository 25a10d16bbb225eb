using Cavra.Actors.Plans;
using Cavra.Actors.Policy.Plans;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Inputs;

/// <summary>Tests that an input used as a name cannot become a mutating option, an output file or a path traversal.</summary>
public sealed class InputValueEffectTests
{
    [Theory]
    [InlineData("[sort, /proc/version, '{{inputs.x}}']", "--output=taken")]
    [InlineData("[sort, /proc/version, '{{inputs.x}}']", "--outp=taken")]
    [InlineData("[sort, '{{inputs.x}}']", "-otaken")]
    [InlineData("[sort, '{{inputs.x}}']", "-uo")]
    [InlineData("[journalctl, '{{inputs.x}}']", "--rotate")]
    [InlineData("[journalctl, -n, 5, '{{inputs.x}}']", "--vacuum-time=1s")]
    [InlineData("[journalctl, '{{inputs.x}}']", "--cursor-file=taken")]
    [InlineData("[date, '{{inputs.x}}']", "--set=2001-01-01")]
    [InlineData("[date, '{{inputs.x}}']", "010100002001")]
    [InlineData("[curl, 'https://api-1/', '{{inputs.x}}']", "--output=taken")]
    [InlineData("[curl, '{{inputs.x}}']", "-otaken")]
    [InlineData("[curl, 'https://api-1/', '{{inputs.x}}']", "-XDELETE")]
    [InlineData("[git, log, '{{inputs.x}}']", "--output=taken")]
    [InlineData("[find, /srv, '{{inputs.x}}']", "-delete")]
    [InlineData("[dmesg, '{{inputs.x}}']", "-C")]
    [InlineData("[ss, '{{inputs.x}}']", "-K")]
    [InlineData("[tree, '{{inputs.x}}']", "-otaken")]
    [InlineData("[rm, '{{inputs.x}}']", "-rf")]
    [InlineData("[rm, -f, '{{inputs.x}}']", "-r")]
    [InlineData("[chmod, 600, '{{inputs.x}}']", "--recursive")]
    [InlineData("[kill, '{{inputs.x}}']", "-1")]
    [InlineData("'sort {{inputs.x}} | head'\n    shell: true", "--output=taken")]
    [InlineData("'f={{inputs.x}}; sort \"$f\"'\n    shell: true", "-otaken")]
    [InlineData("'set -e; dir=\"{{inputs.x}}\"; rm -r /srv/www/apps/${dir}'\n    shell: true", "..")]
    [InlineData("[ssh, web-1, 'sort {{inputs.x}}']", "--output=taken")]
    [InlineData("[rm, -r, '/srv/www/apps/{{inputs.x}}']", "..")]
    [InlineData("[rm, -r, '/srv/apps/{{inputs.x}}']", ".")]
    [InlineData("[cat, '/srv/apps/{{inputs.x}}/log']", "a/../../etc")]
    [InlineData("[cat, --, './apps/{{inputs.x}}/log']", "..")]
    [InlineData("[tar, -xf, a.tar, '--directory=/srv/{{inputs.x}}']", "../../etc")]
    [InlineData("'echo x > /srv/apps/{{inputs.x}}'\n    shell: true", "../other")]
    [InlineData("[curl, -X, DELETE, 'https://api-1/users/{{inputs.x}}/sessions']", "%2e%2e")]
    public void Compile_ValueIsMutatingOptionOrPathTraversal_IsRejected(string command, string value)
    {
        var problem = GetCompileProblems(command, JsonSerializer.Serialize(value)).ShouldHaveSingleItem();

        problem.Code.ShouldBe("inputs_invalid");
        problem.Detail.ShouldContain("The input x");
    }

    [Theory]
    [InlineData("[sort, --, '{{inputs.x}}']", "--output=taken")]
    [InlineData("[sort, '{{inputs.x}}']", "./-o")]
    [InlineData("[sort, '{{inputs.x}}']", "-rn")]
    [InlineData("[ls, '{{inputs.x}}']", "-la")]
    [InlineData("[grep, -e, '{{inputs.x}}', f]", "--output")]
    [InlineData("[journalctl, -u, '{{inputs.x}}']", "--rotate")]
    [InlineData("[echo, '{{inputs.x}}']", "- done, see ../list")]
    [InlineData("[./tool, '{{inputs.x}}']", "--force")]
    [InlineData("[kill, -s, '{{inputs.x}}', 12]", "TERM")]
    [InlineData("[curl, '{{inputs.x}}']", "https://api-1/?a[]=1")]
    [InlineData("[date, '{{inputs.x}}']", "+%F")]
    [InlineData("[cat, '{{inputs.x}}']", "../list")]
    [InlineData("[cat, '{{inputs.x}}/list']", "..")]
    [InlineData("[cat, '/srv/{{inputs.x}}']", "a/b/../c")]
    [InlineData("[ls, '/srv/{{inputs.x}}']", "")]
    [InlineData("[cat, '/srv/{{inputs.x}}/../shared']", "web")]
    [InlineData("[sed, 's/a/{{inputs.x}}/', f]", "..")]
    [InlineData("[touch, -d, '{{inputs.x}}', f]", "-1 day")]
    public void Compile_ValueIsNameOrReadOnlyOption_IsAccepted(string command, string value) =>
        GetCompileProblems(command, JsonSerializer.Serialize(value)).ShouldBeEmpty();

    [Theory]
    [InlineData("[uniq, '{{inputs.x}}']", """["a"]""", true)]
    [InlineData("[uniq, '{{inputs.x}}']", """["a", "taken"]""", false)]
    [InlineData("[find, /srv, '{{inputs.x}}']", """["-fprint", "taken"]""", false)]
    [InlineData("[find, /srv, '{{inputs.x}}']", """["-name", "*.log"]""", true)]
    [InlineData("[rm, '{{inputs.x}}']", """["a", "b"]""", true)]
    [InlineData("[rm, '{{inputs.x}}']", """["a", "-r"]""", false)]
    public void Compile_ListItems_AreAcceptedOnlyWithoutSideEffects(string command, string items, bool isAccepted) =>
        GetCompileProblems(command, items, "list").IsEmpty.ShouldBe(isAccepted);

    private static System.Collections.Immutable.ImmutableArray<Wire.Refusal> GetCompileProblems(string command, string json, string type = "string") =>
        PlanCompiler.Compile(PlanFixture.CreateRequest(
            EnvironmentProfile.DevFlex,
            stepFields: "confidence_score: 0.99",
            command: command,
            runbookFields: $"inputs: [{{name: x, type: {type}}}]",
            rollback: false,
            inputs: [("x", json)])).Problems;
}
