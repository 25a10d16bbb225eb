using System.Diagnostics;
using Cavra.Actors.Hosts.Scripts.Ssh;
using Cavra.Actors.Policy;
using Cavra.Actors.Sessions;
using Cavra.Actors.WorkerAgent.Execution.Keeping;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>
/// The work folder scanner, the script for remote hosts and the pattern matcher must all match the same files as bash with <c>globstar</c>.
/// </summary>
public sealed class ArtifactPatternTests : IDisposable
{
    private static readonly string[] Files =
    [
        "a.log", ".b.log", "-c.log", "r/a.log", "r/x/a b.log", "r/x/y/ü 12:30.html", "r/x/r/[1]+.html", "r/.git/a.log", "s/it's.txt", "s/x/😀.txt",
    ];

    private static readonly string[] PatternSegments = ["**", "*", "r", "x", ".*", "*.log", "a?log", "*.html", "a b.*", "[1]*", "it's*", "*:*"];

    private readonly string _folder = Directory.CreateTempSubdirectory("cavra-keep-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task KeepPattern_AllImplementations_MatchSameFilesAsBash()
    {
        foreach (var path in Files.Select(file => Path.Combine(_folder, file)))
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            await File.WriteAllTextAsync(path, "");
        }

        foreach (var pattern in PatternSegments.SelectMany(part => new[] { part, $"**/{part}", $"{part}/**", $"r/**/{part}", $"**/{part}/**/*.html" }))
        {
            var escapedPattern = string.Concat(pattern.Select(c => c is '*' or '?' or '/' or '.' ? $"{c}" : $"\\{c}"));
            var oracle = $"shopt -s globstar; for f in {escapedPattern}; do if [[ -f $f && /$f != */./* && /$f != */../* ]]; then echo \"$f\"; fi; done";
            var expected = (await RunShellScriptAsync("bash", oracle)).Distinct().ToList();

            Files.Where(file => KeptFile.MatchesPattern(pattern, file)).ShouldBe(expected, ignoreOrder: true, pattern);
            WorkFolderScanner.FindArtifacts(_folder, [pattern]).Select(file => file.Name).ShouldBe(expected, ignoreOrder: true, pattern);
            (await RunShellScriptAsync("sh", BuildListingScript(pattern))).Select(line => line["0 ./".Length..]).Distinct()
                .ShouldBe(expected, ignoreOrder: true, pattern);
        }
    }

    private static string BuildListingScript(string pattern)
    {
        var step = new PlannedStep
        {
            Number = 1,
            Name = "s",
            Phase = StepPhase.Main,
            Command = new StepCommand { Argv = ["true"] },
            SandboxProfile = "dev-flex",
            Digest = "",
            Decision = new() { Verdict = Verdict.Allow, Reason = "", Revision = "" },
            Keep = [pattern, "**/none"],
        };
        var host = new PlannedHost { Name = "web-1", Address = "192.0.2.1", User = "deploy", KeyCredential = "key", HostKeys = [] };
        return ArtifactFetchCallBuilder.CreateCall(step, host, "").Command.Argv[0];
    }

    private async Task<string[]> RunShellScriptAsync(string shell, string script)
    {
        var startInfo = new ProcessStartInfo(shell, ["-c", script])
        {
            WorkingDirectory = _folder,
            RedirectStandardOutput = true,
            UseShellExecute = false,
        };
        using var process = Process.Start(startInfo)!;
        var output = await process.StandardOutput.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(1));
        return output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
