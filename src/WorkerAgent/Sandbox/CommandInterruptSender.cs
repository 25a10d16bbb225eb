using Cavra.Actors.WorkerAgent.Sandbox.Native;

namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>Sends one SIGINT to each process of a sandbox's command, as Ctrl+C does in a terminal.</summary>
internal static class CommandInterruptSender
{
    private const int MaxProcesses = 4096;

    /// <summary>Returns false if the sandbox has not started its command yet, so that nothing would notice the signal.</summary>
    /// <param name="init">The sandbox's first process. It leads the command's process group, and ignores the signal.</param>
    internal static bool TrySend(int init)
    {
        if (ListChildren(init) is [])
            return false;
        var processes = ListDescendants(init);
        _ = LibC.Kill(-init, LibC.SignalInterrupt);

        // `timeout` moves to a group of its own, and would pass the signal on twice. Terraform takes a second one as an order to abort.
        var wrappers = processes.Where(process => process.Name == "timeout" && process.Group == process.Pid).Select(process => process.Pid).ToList();
        foreach (var process in processes.Where(process => process.Name != "timeout" && wrappers.Contains(process.Group)))
            _ = LibC.Kill(process.Pid, LibC.SignalInterrupt);
        return true;
    }

    private static List<(int Pid, string Name, int Group)> ListDescendants(int init)
    {
        var found = new List<(int Pid, string Name, int Group)>();
        var pending = new Queue<int>(ListChildren(init) ?? []);
        while (found.Count < MaxProcesses && pending.TryDequeue(out var pid))
        {
            // The format is `12 (name) S PARENT GROUP ...`, and the name may contain any character.
            if (ReadFile($"/proc/{pid}/stat") is not { Length: > 0 } stat)
                continue;
            var end = stat.LastIndexOf(')');
            var name = stat[(stat.IndexOf('(', StringComparison.Ordinal) + 1)..end];
            found.Add((pid, name, int.Parse(stat[end..].Split(' ')[3], CultureInfo.InvariantCulture)));
            foreach (var child in ListChildren(pid) ?? [])
                pending.Enqueue(child);
        }

        return found;
    }

    /// <summary>Returns null if the process has exited, or the kernel does not list children.</summary>
    private static int[]? ListChildren(int pid) => ReadFile($"/proc/{pid}/task/{pid}/children")
        ?.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(child => int.Parse(child, CultureInfo.InvariantCulture)).ToArray();

    private static string? ReadFile(string path)
    {
        try
        {
            return File.ReadAllText(path);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
