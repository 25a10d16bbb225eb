using System.Diagnostics;
using System.Xml.Linq;
using Cavra.Actors.Simulation;

namespace Cavra.Actors.Simulator;

/// <summary>
/// A copy of the simulator and its sources in <c>artifacts/mutations</c>. The copy is reused between runs, and only changed files are
/// copied again.
/// </summary>
internal sealed class MutationWorkspace : IDisposable
{
    private const string Project = "tests/Simulator/Simulator.csproj";
    private readonly string _sourceRoot;
    private readonly string _workspaceRoot;
    private readonly string _dotnet = Environment.ProcessPath is { } host && Path.GetFileNameWithoutExtension(host) == "dotnet" ? host : "dotnet";
    private readonly FileStream _lock;
    private bool _restored;

    public MutationWorkspace(string sourceRoot)
    {
        (_sourceRoot, _workspaceRoot) = (sourceRoot, Path.Combine(sourceRoot, "artifacts", "mutations"));
        Directory.CreateDirectory(_workspaceRoot);
        _lock = new(Path.Combine(_workspaceRoot, ".lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
    }

    public static string GetPatchDirectory(string sourceRoot) => Path.Combine(sourceRoot, "tests", "Simulation.Tests", "Mutations");

    /// <summary>
    /// Returns the short hash of the current commit, with a plus sign if source files are modified, or "?" if Git is unavailable.
    /// </summary>
    public static string GetCommitLabel(string sourceRoot)
    {
        try
        {
            var commit = RunGit(sourceRoot, "rev-parse", "--short", "HEAD");
            return commit.Length == 0 ? "?"
                : RunGit(sourceRoot, "status", "--porcelain", "--", "src", "tests", "policies").Length == 0 ? commit
                : commit + "+";
        }
        catch (System.ComponentModel.Win32Exception)
        {
            return "?";
        }
    }

    private static string RunGit(string sourceRoot, params string[] arguments)
    {
        using var process = Process.Start(
            new ProcessStartInfo("git", arguments)
            {
                WorkingDirectory = sourceRoot,
                RedirectStandardOutput = true,
                UseShellExecute = false,
            }
        )!;
        var text = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return text.Trim();
    }

    public void Dispose() => _lock.Dispose();

    /// <summary>Synchronizes the workspace with the source tree and applies the mutation, if there is one.</summary>
    public void SyncAndApplyMutation(MutationPatch? mutation)
    {
        var changed = mutation?.ApplyToFiles(path => File.ReadAllText(Path.Combine(_sourceRoot, path))) ?? new Dictionary<string, string>();
        var sourceFiles = EnumerateSourceFiles().ToHashSet(StringComparer.Ordinal);
        if (changed.Keys.FirstOrDefault(p => !sourceFiles.Contains(p)) is { } unknownPath)
            throw new MutationException($"mutation {mutation!.Name} changes {unknownPath}, which the simulator is not built from");
        foreach (var path in sourceFiles)
        {
            var target = Path.Combine(_workspaceRoot, path);
            var bytes = changed.TryGetValue(path, out var text)
                ? System.Text.Encoding.UTF8.GetBytes(text)
                : File.ReadAllBytes(Path.Combine(_sourceRoot, path));

            // Skip unchanged files, so that the build stays incremental.
            if (File.Exists(target) && File.ReadAllBytes(target).AsSpan().SequenceEqual(bytes)) continue;
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.WriteAllBytes(target, bytes);
        }

        foreach (var folder in new[] { "src", "tests" }.Select(f => Path.Combine(_workspaceRoot, f)).Where(Directory.Exists))
            foreach (var file in Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories))
                if (!sourceFiles.Contains(Path.GetRelativePath(_workspaceRoot, file))) File.Delete(file);
    }

    /// <summary>Builds the simulator. Returns null on success, or the compiler output on failure.</summary>
    public string? BuildSimulator()
    {
        var restore = _restored ? "--no-restore " : "";
        _restored = true;
        var (code, output) = RunDotnet(
            $"build {Project} -c Release -nologo -v q -tl:off {restore}-p:RunAnalyzers=false -p:EnforceCodeStyleInBuild=false -p:TreatWarningsAsErrors=false -p:GenerateDocumentationFile=false -p:NuGetAudit=false",
            TimeSpan.FromMinutes(10)
        );
        return code == 0 ? null : output;
    }

    /// <summary>Runs the simulator and returns its first failure, or null if none of the <paramref name="seeds"/> seeds fails.</summary>
    public (int Seed, string Check, string What)? FindFirstFailure(int seeds)
    {
        var (code, output) = RunDotnet(
            $"artifacts/bin/Simulator/release/Cavra.Actors.Simulator.dll --first-failure --seeds {seeds}",
            TimeSpan.FromMinutes(20)
        );
        var line = output.Split('\n').LastOrDefault(l => l.StartsWith("first failure\t", StringComparison.Ordinal));
        if (line?.Split('\t') is [_, var seed, var check, var description])
            return (int.Parse(seed, System.Globalization.CultureInfo.InvariantCulture), check, description);
        return code == 0 ? null : throw new MutationException($"the simulator ended with {code}: {output}");
    }

    private (int Code, string Output) RunDotnet(string arguments, TimeSpan timeout)
    {
        // Redirect to a file, because the compiler server outlives the build and would keep a pipe open.
        var log = Path.Combine(_workspaceRoot, "run.log");
        var start = new ProcessStartInfo("/bin/sh") { WorkingDirectory = _workspaceRoot };
        foreach (var argument in (string[])["-c", $"exec nice -n 5 \"$0\" {arguments} >\"$1\" 2>&1", _dotnet, log]) start.ArgumentList.Add(argument);
        using var process = Process.Start(start)!;
        if (process.WaitForExit(timeout)) return (process.ExitCode, File.ReadAllText(log));
        process.Kill(entireProcessTree: true);
        throw new MutationException($"no end after {timeout.TotalMinutes} min: {arguments}");
    }

    private IEnumerable<string> EnumerateSourceFiles()
    {
        foreach (var file in Directory.EnumerateFiles(_sourceRoot).Select(f => Path.GetFileName(f)))
            if (
                file.StartsWith("Directory.", StringComparison.Ordinal)
                || file is ".editorconfig" or "global.json"
                || file.Equals("nuget.config", StringComparison.OrdinalIgnoreCase)
            )
                yield return file;
        var projects = new SortedSet<string>(StringComparer.Ordinal);
        CollectReferencedProjects(Path.Combine(_sourceRoot, Project), projects);

        // The policies are embedded in the program.
        var folders = projects.Select(p => Path.GetDirectoryName(p)!).Concat(projects.SelectMany(GetLinkedFolders));
        foreach (var folder in folders.Append(Path.Combine(_sourceRoot, "policies")))
            foreach (var file in Directory.EnumerateFiles(folder, "*", SearchOption.AllDirectories))
                yield return Path.GetRelativePath(_sourceRoot, file);
    }

    /// <summary>Returns the folders of other projects from which a project includes files.</summary>
    private static IEnumerable<string> GetLinkedFolders(string project) =>
        XDocument.Load(project).Descendants()
            .Where(item => item.Name.LocalName is "Compile" or "EmbeddedResource")
            .Select(item => item.Attribute("Include")?.Value)
            .Where(files => files?.StartsWith("../", StringComparison.Ordinal) == true)
            .Select(files => Path.GetFullPath(Path.Combine(Path.GetDirectoryName(project)!, Path.GetDirectoryName(files)!)))
            .Distinct();

    private static void CollectReferencedProjects(string project, SortedSet<string> projects)
    {
        if (!projects.Add(project)) return;
        foreach (var reference in XDocument.Load(project).Descendants("ProjectReference"))
            CollectReferencedProjects(Path.GetFullPath(Path.Combine(Path.GetDirectoryName(project)!, reference.Attribute("Include")!.Value)), projects);
    }
}
