using Cavra.Actors.Cli.Shell;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Cli.Tests.Shell;

public sealed class ClusterVariablesTests
{
    private readonly ClusterVariables _variables = new(_ => null) { Values = { ["POD"] = "web-1", ["WORDS"] = "a  'b'; c", ["EMPTY"] = "" } };

    [Theory]
    [InlineData("pod/$POD \"${POD}x\" '$POD' \\$POD")]
    [InlineData("$WORDS \"$WORDS\" $EMPTY \"$EMPTY\"")]
    [InlineData("${POD%-1} ${MISSING:-other} \"$(echo $POD)\" `echo $POD`")]
    [InlineData("$POD; for POD in x y; do echo $POD; done")]
    public async Task Substitute_PrintsWhatBashPrintsWithTheVariables(string arguments)
    {
        var line = $"printf '[%s]' {arguments}";
        var assignments = _variables.Values.Select(variable => $"{variable.Key}={variable.Value}");

        var actual = await SetupProgramRunner.RunAsync("/", "bash", "-c", _variables.Substitute(line));

        actual.ShouldBe(await SetupProgramRunner.RunAsync("/", "env", [.. assignments, "bash", "-c", line]));
    }

    [Fact]
    public void Substitute_UnsetVariable_IsRefused() =>
        Should.Throw<CliFailureException>(() => _variables.Substitute("kubectl delete pod $NAME")).Code.ShouldBe("state_not_kept");
}
