using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Tracks the files that may contain a person's answer to a manual step. Files are matched by name. If a program may access files that its
/// command does not name, all files on that machine are considered affected.
/// </summary>
internal sealed class SuppliedFiles
{
    /// <summary>The machine key for the session's workspace and the worker itself. No host has an empty name.</summary>
    private const string Worker = "";

    // Each entry stores the number of the manual step that the answer came from.
    private readonly Dictionary<string, int> _names = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (FileReach Written, int Question)> _machines = new(StringComparer.Ordinal);
    private readonly HashSet<string> _machinesWithLinks = new(StringComparer.Ordinal);

    /// <summary>Records the machines on which the step may create links, where different names can refer to one file.</summary>
    public void TrackLinks(PlannedStep step)
    {
        if (StepFileNames.MayCreateLinks(step)) _machinesWithLinks.UnionWith(GetMachines(step));
    }

    /// <summary>Records the files that the step's commands name as destinations.</summary>
    public void AddNamed(PlannedStep step, int question)
    {
        foreach (var name in StepFileNames.FindWritten(step)) _names.TryAdd(name, question);
    }

    /// <summary>Records the machines on which the step may write a file.</summary>
    public void AddUnnamed(PlannedStep step, int question)
    {
        var written = StepFileAccess.Analyze(step).Writes;
        if (written == FileReach.None) return;
        foreach (var machine in GetMachines(step))
        {
            var reach = _machinesWithLinks.Contains(machine) ? FileReach.Any : written;
            if (reach > _machines.GetValueOrDefault(machine).Written) _machines[machine] = (reach, question);
        }
    }

    /// <summary>Returns the number of the manual step whose answer this step may read from a file, or null if there is none.</summary>
    public int? FindOrigin(PlannedStep step)
    {
        if (_names.Count > 0 && StepFileNames.FindRead(step, _names.Keys) is { } name) return _names[name];
        var machines = GetMachines(step).Where(_machines.ContainsKey).ToList();
        var read = machines.Count == 0 ? FileReach.None : StepFileAccess.Analyze(step).Reads;
        if (read == FileReach.None) return null;
        var shared = machines.Find(m => read == FileReach.Any || _machines[m].Written == FileReach.Any || _machinesWithLinks.Contains(m));
        return shared is null ? null : _machines[shared].Question;
    }

    /// <summary>Returns the machines whose files the step can access. A playbook uses the worker's workspace as well as its hosts.</summary>
    private static IEnumerable<string> GetMachines(PlannedStep step) =>
        step.Hosts.IsDefaultOrEmpty ? [Worker] : step.Hosts.Select(host => host.Name).Concat(step.Connector == "ansible" ? [Worker] : []);
}
