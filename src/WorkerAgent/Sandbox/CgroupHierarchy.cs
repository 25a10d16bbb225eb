namespace Cavra.Actors.WorkerAgent.Sandbox;

/// <summary>
/// The parent cgroup under which this process creates one cgroup per step. Supports cgroup v1 (one hierarchy per controller) and v2. It
/// uses only locations that the process can already write to, and never requests more privileges.
/// </summary>
internal sealed class CgroupHierarchy
{
    internal const string MountRoot = "/sys/fs/cgroup";
    private const string FolderPrefix = "cavra-";
    private const string LeafSuffix = "-worker";
    private readonly Dictionary<string, string> _folders;

    private CgroupHierarchy(Dictionary<string, string> folders, bool isUnified) => (_folders, IsUnified) = (folders, isUnified);

    /// <summary>Whether the machine uses cgroup v2, which has one folder for all controllers.</summary>
    internal bool IsUnified { get; }

    /// <summary>
    /// The folders that contain this process's cgroups, keyed by controller (<c>pids</c>, <c>memory</c> and, if available, <c>cpu</c>).
    /// </summary>
    internal IReadOnlyDictionary<string, string> Folders => _folders;

    /// <summary>Locates and creates this process's parent cgroup.</summary>
    /// <param name="label">The name of this process's folder. It must be unique on the machine.</param>
    /// <returns>The hierarchy, or null and the reason why cgroups cannot be used to limit processes and memory.</returns>
    internal static (CgroupHierarchy? Tree, string Detail) CreateIfSupported(string label)
    {
        try
        {
            var ownCgroups = ReadCurrentCgroups();
            var folders = new Dictionary<string, string>(StringComparer.Ordinal);
            var isUnified = File.Exists($"{MountRoot}/cgroup.controllers");
            foreach (var controller in new[] { "pids", "memory", "cpu" })
            {
                if (!isUnified && controller == "cpu" && !Directory.Exists($"{MountRoot}/cpu"))
                    continue;
                var folder = isUnified
                    ? CreateUnifiedWorkerCgroup(ownCgroups.GetValueOrDefault("", "/"), label)
                    : CreateWorkerCgroup($"{MountRoot}/{controller}", ownCgroups.GetValueOrDefault(controller, "/"), label);
                folders[controller] = folder;
            }

            return (new CgroupHierarchy(folders, isUnified), isUnified ? "control groups version 2" : "control groups version 1");
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return (null, $"control groups are not writable ({error.Message}). Allow the worker to create them (systemd: Delegate=yes)");
        }
    }

    /// <summary>Removes this process's cgroup folders if they no longer contain any step.</summary>
    internal void RemoveFolders()
    {
        foreach (var folder in _folders.Values.Distinct(StringComparer.Ordinal))
        {
            try
            {
                CgroupFolderTracker.RemoveCgroup(folder);
            }
            catch (IOException)
            {
                // The cgroup still contains a step that could not be killed. It is cleaned up at the next start.
            }
        }
    }

    private static string CreateWorkerCgroup(string mount, string ownPath, string label)
    {
        if (!Directory.Exists(mount))
            throw new IOException($"{mount} is not mounted");
        // Inside a container, the process's cgroup path may be visible only outside the container. Fall back to the mount root.
        var parent = Directory.Exists(mount + ownPath) ? (mount + ownPath).TrimEnd('/') : mount;
        RemoveOrphanedCgroups(parent);
        var folder = $"{parent}/{label}";
        CgroupFolderTracker.CreateCgroup(folder);
        return folder;
    }

    /// <summary>
    /// Removes cgroups left by workers that were killed. This is safe because the kernel refuses to remove a cgroup that contains a
    /// process.
    /// </summary>
    private static void RemoveOrphanedCgroups(string parent)
    {
        foreach (var folder in Directory.EnumerateDirectories(parent, FolderPrefix + "*"))
        {
            var owner = Path.GetFileName(folder)[FolderPrefix.Length..].Split('-')[0];
            if (!int.TryParse(owner, NumberStyles.None, CultureInfo.InvariantCulture, out var pid) || Directory.Exists($"/proc/{pid}"))
                continue;
            try
            {
                foreach (var step in Directory.EnumerateDirectories(folder))
                    Directory.Delete(step);
                Directory.Delete(folder);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                // Another worker is removing the same cgroup, or a process in it has not exited yet.
            }
        }
    }

    private static string CreateUnifiedWorkerCgroup(string ownPath, string label)
    {
        // An earlier attempt may have moved this process, or the one that started it, into the child cgroup below.
        var name = Path.GetFileName(ownPath);
        var isInLeaf = name.StartsWith(FolderPrefix, StringComparison.Ordinal) && name.EndsWith(LeafSuffix, StringComparison.Ordinal);
        var folder = CreateWorkerCgroup(MountRoot, isInLeaf ? Path.GetDirectoryName(ownPath)! : ownPath, label);
        var parent = Path.GetDirectoryName(folder)!;
        try
        {
            EnableSubtreeControllers(parent);
        }
        catch (IOException)
        {
            // On cgroup v2, a cgroup that contains processes cannot delegate controllers. Move this process into a child cgroup and retry.
            var leafFolder = $"{parent}/{label}{LeafSuffix}";
            Directory.CreateDirectory(leafFolder);
            File.WriteAllText($"{leafFolder}/cgroup.procs", Environment.ProcessId.ToString(CultureInfo.InvariantCulture));
            EnableSubtreeControllers(parent);
        }

        EnableSubtreeControllers(folder);
        return folder;
    }

    internal static void EnableSubtreeControllers(string folder)
    {
        var enabled = File.ReadAllText($"{folder}/cgroup.subtree_control").Split(' ', '\n');
        if (!enabled.Contains("pids") || !enabled.Contains("memory"))
            File.WriteAllText($"{folder}/cgroup.subtree_control", "+pids +memory");
        // The CPU controller is optional, so enable it only if it is available.
        if (!enabled.Contains("cpu") && File.ReadAllText($"{folder}/cgroup.controllers").Split(' ', '\n').Contains("cpu"))
            File.WriteAllText($"{folder}/cgroup.subtree_control", "+cpu");
    }

    internal static Dictionary<string, string> ReadCurrentCgroups()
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
    internal static string GetFolderName(int pid) => FolderPrefix + pid.ToString(CultureInfo.InvariantCulture);
}
