using System.Diagnostics;
using Cavra.Actors.Plans;
using Cavra.Actors.Runbooks.Digests;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Sessions;
using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Facts;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Runbooks.Tests;

public sealed class ShellQuotingTests
{
    private static readonly JsonElement SharedExamples =
        JsonElement.Parse(File.ReadAllText(RepositoryPaths.GetPath("src", "Console", "src", "design", "command-lines.json")));

    [Fact]
    public void ToString_SharedExamples_MatchesWebConsoleFormat()
    {
        foreach (var example in SharedExamples.EnumerateArray())
            new StepCommand { Argv = [.. ReadArgv(example)] }.ToString().ShouldBe(example.GetProperty("line").GetString());
    }

    /// <summary>Each program name is a symlink to a script that prints its own name and arguments.</summary>
    [Theory]
    [InlineData("bash")]
    [InlineData("dash")]
    public async Task FormatCommand_RunByRealShell_YieldsSameArgv(string shellName)
    {
        var shell = TestPrograms.Require(shellName);
        var random = new Random(1);
        var characters = Enumerable.Range(1, 127).Select(c => (char)c).Concat("é日\u00a0''  ").ToArray();
        string[] words = [.. characters.Select(c => c.ToString()), .. Enumerable.Range(0, 2000).Select(i => random.GetString(characters, i % 7))];
        var commands = SharedExamples.EnumerateArray().Select(ReadArgv).Select(argv => argv[0] is "echo" or "/bin/echo" ? ["show", .. argv[1..]] : argv)
            .Append(["show", .. words]).ToList();
        var folder = Directory.CreateTempSubdirectory("cavra-quoting-");
        try
        {
            var scriptPath = Path.Combine(folder.FullName, ".show");
            await File.WriteAllTextAsync(scriptPath, "#!/bin/sh\nprintf '%s\\0' \"${0##*/}\" \"$@\"\n", TestContext.Current.CancellationToken);
            File.SetUnixFileMode(scriptPath, UnixFileMode.UserRead | UnixFileMode.UserExecute);
            foreach (var program in commands.Select(argv => argv[0]).Distinct())
                File.CreateSymbolicLink(Path.Combine(folder.FullName, program), scriptPath);
            var startInfo = new ProcessStartInfo(shell, ["-c", string.Join('\n', commands.Select(ShellQuoting.FormatCommand))])
            {
                RedirectStandardOutput = true,
                UseShellExecute = false,
                WorkingDirectory = folder.FullName,
                Environment = { ["PATH"] = folder.FullName },
            };

            using var process = Process.Start(startInfo)!;
            var output = await process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken)
                .WaitAsync(TimeSpan.FromMinutes(2), TestContext.Current.CancellationToken);

            output.Split('\0')[..^1].ShouldBe(commands.SelectMany(argv => argv));
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public void PreviewField_SpecialCharacters_QuotedForDisplayButDigestUnchanged()
    {
        var step = PlanFixture.CompilePlan(PlanFixture.CreateRequest(EnvironmentProfile.DevFlex, stepFields: "preview: {command: [echo, 'a;b', c d]}")).Steps[2];

        PlannedStepFields.GetDisplayValues(step).ShouldContain(new NamedValue("preview", "echo 'a;b' 'c d'"));
        StepFieldDefinitions.All.Single(f => f.Name == "preview").GetDigestValues!(step).ShouldBe(["echo a;b 'c d'"]);
    }

    private static string[] ReadArgv(JsonElement example) => [.. example.GetProperty("argv").EnumerateArray().Select(word => word.GetString()!)];
}
