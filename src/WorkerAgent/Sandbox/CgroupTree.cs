namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// The parent cgroup under which this process creates one cgroup per step. Supports cgroup v1 (one hierarchy per controller) and v2. It
/// uses only locations that the process can already write to, and never requests more privileges.
/// </summary>
internal sealed class CgroupTree
{
    private const string Root = "/sys/fs/cgroup";
    private const string Prefix = "cavra-";
    private readonly Dictionary<string, string> _folders;

    private CgroupTree(Dictionary<string, string> folders, bool unified) => (_folders, IsUnified) = (folders, unified);

    /// <summary>Whether the machine uses cgroup v2, which has one folder for all controllers.</summary>
    internal bool IsUnified { get; }

    /// <summary>
    /// The folders that contain this process's cgroups, keyed by controller (<c>pids</c>, <c>memory</c> and, if available, <c>cpu</c>).
    /// </summary>
    internal IReadOnlyDictionary<string, string> Folders => _folders;

    /// <summary>Locates and creates this process's parent cgroup.</summary>
    /// <param name="label">The name of this process's folder. It must be unique on the machine.</param>
    /// <returns>The hierarchy, or null and the reason why cgroups cannot be used to limit processes and memory.</returns>
    internal static (CgroupTree? Tree, string Detail) Open(string label)
    {
        try
        {
            var own = ReadOwnGroups();
            var folders = new Dictionary<string, string>(StringComparer.Ordinal);
            var unified = File.Exists($"{Root}/cgroup.controllers");
            foreach (var controller in new[] { "pids", "memory", "cpu" })
            {
                if (!unified && controller == "cpu" && !Directory.Exists($"{Root}/cpu"))
                    continue;
                var folder = unified
                    ? PrepareUnified(own.GetValueOrDefault("", "/"), label)
                    : Prepare($"{Root}/{controller}", own.GetValueOrDefault(controller, "/"), label);
                folders[controller] = folder;
            }

            return (new CgroupTree(folders, unified), unified ? "control groups version 2" : "control groups version 1");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return (null, $"control groups are not writable ({error.Message}). Allow the worker to create them (systemd: Delegate=yes)");
        }
    }

    /// <summary>Removes this process's cgroup folders if they no longer contain any step.</summary>
    internal void Close()
    {
        foreach (var folder in _folders.Values.Distinct(StringComparer.Ordinal))
        {
            try
            {
                CgroupFolders.Remove(folder);
            }
            catch (IOException)
            {
                // The cgroup still contains a step that could not be killed. It is cleaned up at the next start.
            }
        }
    }

    private static string Prepare(string mount, string own, string label)
    {
        if (!Directory.Exists(mount))
            throw new IOException($"{mount} is not mounted");
        // Inside a container, the process's cgroup path may be visible only outside the container. Fall back to the mount root.
        var parent = Directory.Exists(mount + own) ? (mount + own).TrimEnd('/') : mount;
        SweepDead(parent);
        var folder = $"{parent}/{label}";
        CgroupFolders.Make(folder);
        return folder;
    }

    /// <summary>
    /// Removes cgroups left by workers that were killed. This is safe because the kernel refuses to remove a cgroup that contains a
    /// process.
    /// </summary>
    private static void SweepDead(string parent)
    {
        foreach (var left in Directory.EnumerateDirectories(parent, Prefix + "*"))
        {
            var owner = Path.GetFileName(left)[Prefix.Length..].Split('-')[0];
            if (!int.TryParse(owner, NumberStyles.None, CultureInfo.InvariantCulture, out var pid) || Directory.Exists($"/proc/{pid}"))
                continue;
            try
            {
                foreach (var step in Directory.EnumerateDirectories(left))
                    Directory.Delete(step);
                Directory.Delete(left);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // Another worker is removing the same cgroup, or a process in it has not exited yet.
            }
        }
    }

    private static string PrepareUnified(string own, string label)
    {
        var folder = Prepare(Root, own, label);
        var parent = Path.GetDirectoryName(folder)!;
        try
        {
            Delegate(parent);
        }
        catch (IOException)
        {
            // On cgroup v2, a cgroup that contains processes cannot delegate controllers. Move this process into a child cgroup and retry.
            var seat = $"{parent}/{label}-worker";
            Directory.CreateDirectory(seat);
            File.WriteAllText($"{seat}/cgroup.procs", Environment.ProcessId.ToString(CultureInfo.InvariantCulture));
            Delegate(parent);
        }

        Delegate(folder);
        return folder;
    }

    private static void Delegate(string folder)
    {
        var given = File.ReadAllText($"{folder}/cgroup.subtree_control");
        if (!given.Contains("pids", StringComparison.Ordinal) || !given.Contains("memory", StringComparison.Ordinal))
            File.WriteAllText($"{folder}/cgroup.subtree_control", "+pids +memory");
        // The CPU controller is optional, so enable it only if it is available.
        if (!given.Contains("cpu", StringComparison.Ordinal) && File.ReadAllText($"{folder}/cgroup.controllers").Split(' ', '\n').Contains("cpu"))
            File.WriteAllText($"{folder}/cgroup.subtree_control", "+cpu");
    }

    private static Dictionary<string, string> ReadOwnGroups()
    {
        var groups = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var line in File.ReadLines("/proc/self/cgroup"))
        {
            var parts = line.Split(':', 3);
            if (parts.Length == 3)
                foreach (var controller in parts[1].Split(','))
                    groups[controller] = parts[2];
        }

        return groups;
    }

    /// <summary>Returns the name of the cgroup folder that the process with this ID creates.</summary>
    internal static string LabelFor(int pid) => Prefix + pid.ToString(CultureInfo.InvariantCulture);
}
