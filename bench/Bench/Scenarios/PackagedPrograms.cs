using System.Diagnostics;
using System.Runtime.InteropServices;
using Cavra.Actors.Testing;

namespace Cavra.Actors.Bench.Scenarios;

/// <summary>Provides the programs of a release archive in the layout that a test installation expects.</summary>
internal static class PackagedPrograms
{
    private const string Script = """
        set -e; folder=$1 package=$2; rm -rf "$folder"; mkdir -p "$folder"
        if [ -z "$package" ]; then
          ./cavra package --output "$folder" --only tarball --architecture "$3" >&2
          package=$(echo "$folder"/*.tar.gz)
        fi
        if [ -d "$package" ]; then ln -s "$package/lib" "$folder/lib"; else tar -C "$folder" -xzf "$package" --strip-components 1; fi
        for project in ApiHost Silo WorkerAgent; do mkdir "$folder/$project"; ln -s ../lib "$folder/$project/$4"; done
        """;

    /// <summary>Returns the folder with the programs. Builds the archive if <paramref name="package"/> is null.</summary>
    internal static async Task<string> UnpackAsync(string? package, CancellationToken cancellationToken, string name = "bench-package")
    {
        var folder = Path.Combine(WorkingCopy.Root, "artifacts", name);
        var source = package is null ? "" : Path.GetFullPath(package);
        if ($"{source}/".StartsWith($"{folder}/", StringComparison.Ordinal))
            throw new InvalidOperationException($"--package {package} is in {folder}, which each run replaces. Move it to another folder.");
        var processor = RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "x64";
        string[] arguments = ["-c", Script, "sh", folder, source, processor, RunningCluster.BuildConfiguration];
        using var shell = Process.Start(new ProcessStartInfo("/bin/sh", arguments) { WorkingDirectory = WorkingCopy.Root })!;
        await shell.WaitForExitAsync(cancellationToken);
        return shell.ExitCode == 0 && File.Exists(GetCliPath(folder))
            ? folder
            : throw new InvalidOperationException(package is null
                ? "the release archive could not be built"
                : $"--package {package} is neither a release archive nor the folder that one was unpacked to");
    }

    /// <summary>Builds only the packaged CLI and returns its path. If <c>CAVRA_BENCH_CLI</c> is set, returns that path instead.</summary>
    internal static async Task<string> BuildCliAsync(CancellationToken cancellationToken)
    {
        if (Environment.GetEnvironmentVariable("CAVRA_BENCH_CLI") is { Length: > 0 } prebuilt) return prebuilt;
        var folder = Path.Combine(WorkingCopy.Root, "artifacts", "client");
        await BenchCommands.RunProgramAsync(new(Path.Combine(WorkingCopy.Root, "deploy", "packages", "client"), [folder]), cancellationToken);
        return Path.Combine(folder, "cavra");
    }

    internal static bool IsPackage(string path) => File.Exists(path) || File.Exists(GetCliPath(path));

    internal static string GetCliPath(string folder) => Path.Combine(folder, "lib", "cavra");
}
