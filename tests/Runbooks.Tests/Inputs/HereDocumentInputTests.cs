using System.Diagnostics;
using Cavra.Actors.Runbooks.Inputs;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.Tests.Inputs;

/// <summary>Tests values in here-documents, with the real shell as the judge of what the document contains.</summary>
public sealed class HereDocumentInputTests
{
    private const string Value = "a \"b\" $(echo c) `echo d` \\ $HOME\nEND\necho e";

    [Theory]
    [InlineData("cat <<END\nqueue=<queue>\nEND", "queue=@\n")]
    [InlineData("cat <<-END | cat\n\t'<queue>' \"<queue>\" $(echo x)\n\tEND\necho <queue>", "'@' \"@\" x\n@\n")]
    [InlineData("cat <<'END'\n$HOME `id` \\n \\<queue> $<queue>\nEND", "$HOME `id` \\n \\@ $@\n")]
    [InlineData("cat <<\"END\"\n$a\nEND\ncat <<\\END\n$b <queue>\nEND", "$a\n$b @\n")]
    public void Page_PlaceholderInHereDocument_DeliversTheValueUnchanged(string script, string expected)
    {
        var loaded = RunbookLoader.Load($"---\nrunbook: {{id: a, inputs: [{{name: queue}}]}}\n---\n\n```bash\n{script}\n```\n", RunbookFormat.Markdown);

        loaded.Problems.ShouldBeEmpty();
        var bound = ShellInputBinder.BindInputs(loaded.Runbook!.Steps[^1].Command.Argv[0], new Dictionary<string, string> { ["queue"] = Value });
        RunScript(bound).ShouldBe(expected.Replace("@", Value, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("sh <<END\necho {{inputs.a}}\nEND")]
    [InlineData("ssh web-1 <<END\necho {{inputs.a}}\nEND")]
    [InlineData("sudo -u postgres psql <<END\nselect '{{inputs.a}}';\nEND")]
    [InlineData("cat <<END | sh\n{{inputs.a}}\nEND")]
    [InlineData("cat <<END | psql\n{{inputs.a}}\nEND")]
    [InlineData("{ psql; } <<END\n{{inputs.a}}\nEND")]
    [InlineData("code=$(cat <<END\n{{inputs.a}}\nEND\n)\nsh -c \"$code\"")]
    [InlineData("cat <<END\n$(sh -c {{inputs.a}})\nEND")]
    [InlineData("cat <<END\n\\{{inputs.a}}\nEND")]
    [InlineData("cat <<'END'\n{{inputs.a}}\nEND")]
    [InlineData("cat <<{{inputs.a}}\ntext\nEND")]
    public void ValidateTemplates_ValueThatCouldRunOrWouldNotArrive_IsRejected(string script) =>
        ShellInputBinder.ValidateTemplates(script).ShouldNotBeNull();

    [Fact]
    public void ValidateTemplates_RestrictedInputInSql_IsAccepted() =>
        ShellInputBinder.ValidateTemplates("psql <<END\nselect pg_cancel_backend({{inputs.a}});\nEND", _ => true).ShouldBeNull();

    private static string RunScript(string script)
    {
        var argv = new StepCommand { Argv = [script], Shell = true }.ExecArgv;
        using var process = Process.Start(new ProcessStartInfo(argv[0], argv.Skip(1)) { RedirectStandardOutput = true, UseShellExecute = false })!;
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return output;
    }
}
