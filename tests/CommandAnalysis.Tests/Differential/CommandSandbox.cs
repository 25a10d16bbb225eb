using System.Diagnostics;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.CommandAnalysis.Tests.Differential;

/// <summary>A script, and the programs that it may start.</summary>
internal sealed record SandboxCommand(string Script, IReadOnlyCollection<string> Programs);

/// <summary>
/// Runs scripts with real programs in a temporary bubblewrap sandbox with no network, no capabilities and read-only system mounts. Compares
/// the writable folder before and after, and uses strace to record every program that starts.
/// </summary>
internal static class CommandSandbox
{
    private const string SetupScript = """
        set -eu
        mkdir -p /work/dir /work/home && cd /work
        printf 'a 1\nb 2\na 1\n' | tee a.txt b.txt dir/c.log ./-i ./-delete ./-oout > /dev/null
        echo -delete > option; echo 'a[$(touch out)]' > subscript
        tar -cf a.tar b.txt dir; tar -czf a.tgz b.txt; gzip -k a.txt
        git init -q . && git add a.txt b.txt && git -c user.name=t -c user.email=t@example.com commit -qm first && echo c >> b.txt
        """;

    // A subshell per script is much cheaper than a new shell. The failing `cd` marks the start of each script in the trace.
    private const string DriverScript = """
        ulimit -f 1024
        for script in "$1"/*; do
          cd "/marker/${script##*/}"
          cd /work
          ( ulimit -t 2; ulimit -v 4000000; . "$script" ) < /dev/null
        done > /dev/null 2>&1
        exit 0
        """;

    private static readonly TimeSpan BatchTimeout = TimeSpan.FromMinutes(5);

    public static bool IsAvailable { get; } = Array.TrueForAll(["bwrap", "strace", "bash", "dash", "git", "tar"], IsInstalled)
        && Environment.GetEnvironmentVariable("CAVRA_TEST_MISSING")?.Contains("sandbox", StringComparison.Ordinal) != true;

    public static bool IsInstalled(string program) => TestPrograms.FindInUsr(program) is not null;

    /// <summary>Runs the scripts and returns a description of each one that changed a file or started an unexpected program.</summary>
    public static async Task<List<string>> FindViolationsAsync(IReadOnlyList<SandboxCommand> commands)
    {
        var root = Directory.CreateTempSubdirectory("cavra-differential-").FullName;
        try
        {
            var (changes, started) = await RunBatchAsync(root, commands);
            if (changes.Count == 0 || commands.Count == 1)
                return [.. started, .. changes.Take(1).Select(path => $"changed {path}: {commands[0].Script}")];
            var half = commands.Count / 2;
            List<string> violations = [.. await FindViolationsAsync([.. commands.Take(half)]),
                .. await FindViolationsAsync([.. commands.Skip(half)])];
            return violations.Count > 0 ? violations : [$"changed {changes[0]}: a batch that starts with {commands[0].Script}"];
        }
        finally
        {
            Directory.Delete(root, recursive: true);
        }
    }

    private static async Task<(List<string> Changes, List<string> Started)> RunBatchAsync(string root, IReadOnlyList<SandboxCommand> commands)
    {
        foreach (var folder in (string[])["work", "scripts/bash", "scripts/dash"])
            Directory.CreateDirectory(Path.Combine(root, folder));
        foreach (var (index, command) in commands.Index())
        {
            var shell = command.Script.StartsWith("#!/bin/bash", StringComparison.Ordinal) || index % 4 == 0 ? "bash" : "dash";
            await File.WriteAllTextAsync(Path.Combine(root, "scripts", shell, $"{index}"), command.Script + "\n");
        }

        await RunInSandboxAsync(root, [], ["dash", "-c", SetupScript]);
        var before = SnapshotFiles(root);
        var started = new List<string>();
        foreach (var shell in ((string[])["bash", "dash"]).Where(s => Directory.EnumerateFiles(Path.Combine(root, "scripts", s)).Any()))
        {
            var trace = Path.Combine(root, "trace");
            await RunInSandboxAsync(root, ["strace", "-f", "-qq", "--seccomp-bpf", "-e", "trace=execve,chdir", "-e", "signal=none", "-o", trace],
                [shell, "-c", DriverScript, shell, "/scripts/" + shell]);
            started.AddRange(FindUnexpectedPrograms(await File.ReadAllLinesAsync(trace), commands, shell, root));
        }

        before.SymmetricExceptWith(SnapshotFiles(root));
        return ([.. before], started);
    }

    private static List<string> FindUnexpectedPrograms(string[] trace, IReadOnlyList<SandboxCommand> commands, string shell, string root)
    {
        var (violations, seen, current) = (new List<string>(), new HashSet<int>(), -1);
        foreach (var parts in trace.Select(line => line.Split('"')).Where(parts => parts.Length > 2))
        {
            var name = Path.GetFileName(parts[1]);
            if (parts[1].StartsWith("/marker/", StringComparison.Ordinal))
                seen.Add(current = int.Parse(name, CultureInfo.InvariantCulture));
            else if (current >= 0 && parts[0].EndsWith("execve(", StringComparison.Ordinal) && !commands[current].Programs.Contains(name))
                violations.Add($"started {name} under {shell}: {commands[current].Script}");
        }

        seen.Count.ShouldBe(Directory.GetFiles(Path.Combine(root, "scripts", shell)).Length, "every script must have run");
        return [.. violations.Distinct(StringComparer.Ordinal)];
    }

    /// <summary>
    /// Returns a snapshot of the working folder. <c>git status</c> refreshes the file times cached in the index, so the index is compared
    /// by size only.
    /// </summary>
    private static HashSet<string> SnapshotFiles(string root) =>
    [
        .. new DirectoryInfo(Path.Combine(root, "work")).EnumerateFileSystemInfos("*", new EnumerationOptions
        {
            RecurseSubdirectories = true,
            AttributesToSkip = FileAttributes.None,
        }).Select(entry => $"{entry.FullName[root.Length..]} {entry.UnixFileMode}"
            + (entry is FileInfo file ? $" {file.Length} {(file.Name == "index" ? 0 : file.LastWriteTimeUtc.Ticks)}" : "")),
    ];

    private static async Task RunInSandboxAsync(string root, string[] tracer, string[] command)
    {
        string[] argv =
        [
            .. tracer, "bwrap", "--unshare-all", "--die-with-parent", "--new-session", "--cap-drop", "ALL", "--uid", "1000", "--gid", "1000",
            .. ((string[])["/usr", "/etc", "/bin", "/sbin", "/lib", "/lib64"]).SelectMany(folder => (string[])["--ro-bind-try", folder, folder]),
            "--dev", "/dev", "--proc", "/proc", "--remount-ro", "/proc", "--tmpfs", "/tmp", "--bind", root + "/work", "/work",
            "--ro-bind", root + "/scripts", "/scripts", "--remount-ro", "/", "--clearenv",
            "--setenv", "PATH", "/usr/bin:/usr/sbin:/usr/local/bin:/usr/local/sbin", "--setenv", "HOME", "/work/home", "--", .. command,
        ];
        using var process = Process.Start(new ProcessStartInfo(argv[0], argv[1..]) { RedirectStandardError = true, UseShellExecute = false })!;
        try
        {
            var error = await process.StandardError.ReadToEndAsync().WaitAsync(BatchTimeout);
            await process.WaitForExitAsync().WaitAsync(BatchTimeout);
            process.ExitCode.ShouldBe(0, error);
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
    }
}
