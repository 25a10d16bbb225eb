using Cavra.Actors.WorkerAgent.Hosts.Preview;

namespace Cavra.Actors.WorkerAgent.Hosts.Compose;

/// <summary>Warns if a command replaces a file that a container mounts on its own, because the mount keeps the old file.</summary>
internal static class FileMountWarning
{
    internal static IEnumerable<string> Format(HostReport report, HostPreview? preview) =>
        from line in report.GetLines("mounted")
        let before = preview?.Before?.GetValueOrDefault(line[0])
        let after = preview?.After?.GetValueOrDefault(line[0])
        where before?.Inode != after?.Inode
        select $"Warning: a container mounts {line[0]} on its own, and keeps the old file until it restarts. An editor changes it in place.\n";
}
