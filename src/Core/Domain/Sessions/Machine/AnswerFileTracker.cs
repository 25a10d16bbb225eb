using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Runbooks.StepData;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Domain.Sessions.Machine;

/// <summary>
/// Tracks the files that may contain a person's answer to a manual step. Files are matched by name. If a program may access files that its
/// command does not name, all files on that machine are considered affected.
/// </summary>
internal sealed class AnswerFileTracker
{
    /// <summary>The machine key for the session's workspace and the worker itself. No host has an empty name.</summary>
    private const string WorkerMachineKey = "";

    // Each entry stores the number of the manual step that the answer came from.
    private readonly Dictionary<string, int> _fileOrigins = new(StringComparer.Ordinal);
    private readonly Dictionary<string, (FileAccessScope Written, int Question)> _machines = new(StringComparer.Ordinal);
    private readonly HashSet<string> _machinesWithLinks = new(StringComparer.Ordinal);

    /// <summary>Records the machines on which the step may create links, where different names can refer to one file.</summary>
    public void TrackLinks(PlannedStep step)
    {
        if (StepFileNameScanner.MayCreateLinks(step)) _machinesWithLinks.UnionWith(GetMachines(step));
    }

    /// <summary>Records the files that the step's commands name as destinations.</summary>
    public void TrackNamedWrites(PlannedStep step, int questionStep)
    {
        foreach (var name in StepFileNameScanner.FindWrittenFiles(step)) _fileOrigins.TryAdd(name, questionStep);
    }

    /// <summary>Records the machines on which the step may write a file.</summary>
    public void TrackUnnamedWrites(PlannedStep step, int questionStep)
    {
        var written = StepFileAccessAnalyzer.AnalyzeFileAccess(step).Writes;
        if (written == FileAccessScope.None) return;
        foreach (var machine in GetMachines(step))
        {
            var reach = _machinesWithLinks.Contains(machine) ? FileAccessScope.Any : written;
            if (reach > _machines.GetValueOrDefault(machine).Written) _machines[machine] = (reach, questionStep);
        }
    }

    /// <summary>Returns the number of the manual step whose answer this step may read from a file, or null if there is none.</summary>
    public int? FindSourceQuestion(PlannedStep step)
    {
        if (_fileOrigins.Count > 0 && StepFileNameScanner.FindReadFile(step, _fileOrigins.Keys) is { } name)
            return _fileOrigins[name];
        var machines = GetMachines(step).Where(_machines.ContainsKey).ToList();
        var read = machines.Count == 0 ? FileAccessScope.None : StepFileAccessAnalyzer.AnalyzeFileAccess(step).Reads;
        if (read == FileAccessScope.None) return null;
        var shared = machines.Find(m => read == FileAccessScope.Any || _machines[m].Written == FileAccessScope.Any || _machinesWithLinks.Contains(m));
        return shared is null ? null : _machines[shared].Question;
    }

    /// <summary>Returns the machines whose files the step can access. A playbook uses the worker's workspace as well as its hosts.</summary>
    private static IEnumerable<string> GetMachines(PlannedStep step)
    {
        if (StepConnectorRegistry.FindForStep(step) is { UsesWorkFolderWithHosts: true })
            return step.HostNames.Append(WorkerMachineKey);
        return step.HostNames.DefaultIfEmpty(WorkerMachineKey);
    }
}
