using System.Diagnostics;
using Cavra.Actors.Storage.LocalServer;

namespace Cavra.Actors.Storage.Tests.Faults;

/// <summary>A 24 MiB tmpfs mount owned by the PostgreSQL user.</summary>
internal sealed class SmallTmpfsMount : IDisposable
{
    private SmallTmpfsMount(string directory) => Directory = directory;

    internal string Directory { get; }

    internal static SmallTmpfsMount Mount(PrivatePostgresCluster cluster)
    {
        var directory = Path.Combine(cluster.Home, "small");
        System.IO.Directory.CreateDirectory(directory);
        if (RunProcess("mount", "-t", "tmpfs", "-o", "size=24m", "tmpfs", directory) != 0)
            throw new InvalidOperationException("mount does not work here, though this is root");
        if (RunProcess("chown", "--reference=" + cluster.SocketDirectory, directory) == 0 && RunProcess("chmod", "0700", directory) == 0)
            return new(directory);
        _ = RunProcess("umount", directory);
        throw new InvalidOperationException($"{directory} could not be given to the server's user");
    }

    public void Dispose() => _ = RunProcess("umount", "--lazy", Directory);

    private static int RunProcess(string program, params string[] arguments)
    {
        using var process = Process.Start(program, arguments);
        process.WaitForExit();
        return process.ExitCode;
    }
}
