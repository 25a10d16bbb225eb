using System.Diagnostics;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Tests.Inputs;

public sealed class ScriptInputFormatterTests
{
    [Fact]
    public void ShowValues_SharedExamples_MatchesWebConsole()
    {
        var examples = JsonElement.Parse(File.ReadAllText(RepositoryPaths.GetPath("src", "Console", "src", "design", "script-inputs.json")));
        foreach (var example in examples.EnumerateArray())
        {
            var script = example.GetProperty("script").GetString()!;
            ScriptInputFormatter.ShowValues(script).ShouldBe(example.GetProperty("shown").GetString() ?? script);
        }
    }

    [Theory]
    [InlineData("bash")]
    [InlineData("dash")]
    public async Task ShowValues_RunByRealShell_PrintsWhatTheBoundScriptPrints(string shellName)
    {
        var shell = TestPrograms.Require(shellName);
        const string Template = """a=1; printf '[%s]' {{inputs.x}} "$a{{inputs.x}}" p{{inputs.x}}s "$(printf %s {{inputs.x}})" "\"{{inputs.x}}" """;
        var random = new Random(1);
        var bound = Enumerable.Range(0, 100).Select(i => random.GetString("a1 '\"\\$`(){}*;#!~&\u00e9", i % 8))
            .Select(value => InputSubstitution.SubstituteInputs(
                new Sessions.StepCommand { Argv = [Template], Shell = true }, new Dictionary<string, string> { ["x"] = value }).Argv[0])
            .ToList();

        var shown = string.Join('\n', bound.Select(ScriptInputFormatter.ShowValues));

        shown.ShouldNotContain("cavra_input_");
        (await RunAsync(shell, shown)).ShouldBe(await RunAsync(shell, string.Join('\n', bound)));
    }

    private static async Task<string> RunAsync(string shell, string script)
    {
        using var process = Process.Start(new ProcessStartInfo(shell, ["-c", script]) { RedirectStandardOutput = true, UseShellExecute = false })!;
        var output = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        process.ExitCode.ShouldBe(0);
        return output;
    }
}
