using Cavra.Actors.Hosts;

namespace Cavra.Actors.Importers;

/// <summary>A part of the source file that was not imported into the runbook.</summary>
/// <param name="Line">The part's line in the source file.</param>
/// <param name="Workaround">What the user can do to get the same effect.</param>
/// <param name="IsOpenPoint">
/// Whether the part affects what runs, so that the user must resolve it before saving (see <see cref="Runbooks.Model.ImportOpenPoints"/>).
/// </param>
internal sealed record MissingPart(int Line, string Description, string Workaround, bool IsOpenPoint = false);

/// <summary>A mutable runbook that an importer builds from another tool's file.</summary>
/// <param name="source">A description of the origin, written as the runbook's header comment.</param>
/// <param name="file">The name of the source file.</param>
internal sealed class RunbookDraft(string source, string file, string title)
{
    internal string Source { get; } = source;

    internal string Title { get; } = title;

    internal string Id { get; set; } = "";

    internal string? Description { get; set; }

    /// <summary>Whether the steps were converted from the tasks of an Ansible playbook.</summary>
    internal bool IsConvertedPlaybook { get; set; }

    internal List<DraftInput> Inputs { get; } = [];

    internal List<DraftStep> Steps { get; } = [];

    internal List<MissingPart> MissingParts { get; } = [];

    /// <summary>The open points that are not attached to a step.</summary>
    internal List<string> OpenPoints { get; } = [];

    /// <summary>
    /// Reports a missing part that either does not affect what runs or cannot be overlooked, such as a required input or a credential.
    /// </summary>
    internal void ReportMissing(int line, string description, string workaround) => TryAddMissingPart(new MissingPart(line, description, workaround));

    /// <summary>Reports a missing part that affects what runs, such as the order, the hosts, a condition or a command.</summary>
    internal void AddOpenPoint(int line, string description, string workaround)
    {
        if (TryAddMissingPart(new MissingPart(line, description, workaround, IsOpenPoint: true)))
            OpenPoints.Add(FormatOpenPoint(line, description, workaround));
    }

    /// <summary>Reports a step that cannot be imported and adds a placeholder at its position.</summary>
    internal void AddPlaceholderStep(int line, string name, string description, string workaround) =>
        Steps.Add(CreatePlaceholderStep(line, name, description, workaround));

    /// <summary>Reports an open point and returns a placeholder for a step that the user must write.</summary>
    internal DraftStep CreatePlaceholderStep(int line, string name, string description, string workaround)
    {
        TryAddMissingPart(new MissingPart(line, description, workaround, IsOpenPoint: true));
        return new DraftStep(line, name) { ToDo = FormatOpenPoint(line, description, workaround) };
    }

    /// <summary>
    /// Adds an input for the operator to select hosts when the source's host pattern cannot be translated. Returns a reference to the
    /// input.
    /// </summary>
    internal string GetOrAddHostsInput(int line)
    {
        const string name = "target_hosts";
        if (!Inputs.Exists(i => i.Name == name))
            Inputs.Add(new DraftInput(line, name) { Type = "hosts", IsRequired = true, Description = "Names (web-1, web-2) or labels (group=web)" });
        return $"{{{{inputs.{name}}}}}";
    }

    /// <summary>
    /// Combines the steps from an index onward into a group that runs host by host. Returns false if the steps target different hosts or
    /// use other runbooks.
    /// </summary>
    internal bool TryGroupSteps(int startIndex)
    {
        var steps = Steps[startIndex..];
        var targets = steps.Where(s => s.ToDo is null).Select(s => (s.Hosts, s.Rollout)).Distinct().ToList();
        if (steps.Exists(s => s.UsedRunbookId is not null) || targets is not [({ } hosts, var rollout)])
            return false;
        var group = new DraftGroup(hosts, rollout);
        steps.ForEach(s => s.Group = group);
        return true;
    }

    /// <summary>Returns the runbook's top-level entries: one list for each step group and a single-item list for each ungrouped step.</summary>
    internal IEnumerable<List<DraftStep>> GetTopLevelEntries()
    {
        for (var i = 0; i < Steps.Count;)
        {
            var group = Steps[i].Group;
            var steps = Steps.Skip(i).TakeWhile((s, n) => n == 0 || (group is not null && s.Group == group)).ToList();
            yield return steps;
            i += steps.Count;
        }
    }

    private string FormatOpenPoint(int line, string description, string workaround) => $"{description} ({file}:{line}): {workaround}";

    private bool TryAddMissingPart(MissingPart part)
    {
        if (MissingParts.Contains(part)) return false;
        MissingParts.Add(part);
        return true;
    }
}

/// <summary>An input of a runbook draft.</summary>
internal sealed class DraftInput(int line, string name)
{
    internal int Line { get; } = line;

    internal string Name { get; } = name;

    internal string? Type { get; set; }

    internal bool IsRequired { get; set; }

    internal string? Default { get; set; }

    /// <summary>The default values of a list input.</summary>
    internal IReadOnlyList<string> DefaultItems { get; set; } = [];

    internal string? Pattern { get; set; }

    internal IReadOnlyList<string> Enum { get; set; } = [];

    internal string? Description { get; set; }

    /// <summary>The maximum length of a value, or null for no limit.</summary>
    internal int? MaxLength { get; init; }

    /// <summary>Whether a script uses the input outside quotes, where a shell would split and expand its value.</summary>
    internal bool IsUsedUnquoted { get; private set; }

    /// <summary>Whether a script uses the input inside double quotes, where a shell would expand variables but not remove quotes.</summary>
    internal bool IsUsedInDoubleQuotes { get; private set; }

    /// <summary>Whether the input is used literally, either inside single quotes or as a module argument.</summary>
    internal bool IsUsedLiterally { get; private set; }

    /// <summary>Records a use of the input in a script, given the quote or bracket that encloses it.</summary>
    internal void RecordUsage(char openDelimiter)
    {
        IsUsedUnquoted |= openDelimiter is ' ' or '(';
        IsUsedInDoubleQuotes |= openDelimiter == '"';
        IsUsedLiterally |= openDelimiter == '\'';
    }

    /// <summary>Returns a copy of the input's definition for a runbook that uses this runbook.</summary>
    internal DraftInput CopyDefinition() => new(Line, Name)
    {
        Type = Type,
        IsRequired = IsRequired,
        Default = Default,
        DefaultItems = DefaultItems,
        Pattern = Pattern,
        Enum = Enum,
        Description = Description,
        MaxLength = MaxLength,
    };

    /// <summary>Converts a name to a valid runbook input name.</summary>
    internal static string SanitizeName(string name)
    {
        var safe = string.Concat(name.Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_'));
        safe = safe.Length == 0 || char.IsAsciiDigit(safe[0]) ? "_" + safe : safe;
        return safe.Length > 64 ? safe[..64] : safe;
    }
}

/// <summary>The rollout settings of a draft step. A property is null if the source file does not specify it.</summary>
internal sealed record DraftRollout(string? AtOnce = null, string? StopAfter = null, string? Canary = null);

/// <summary>The hosts and rollout shared by a group of steps that run host by host.</summary>
internal sealed record DraftGroup(string Hosts, DraftRollout? Rollout);

/// <summary>A step of a runbook draft.</summary>
internal sealed class DraftStep(int line, string name)
{
    internal int Line { get; } = line;

    internal string Name { get; } = name;

    /// <summary>The ID of the runbook whose steps this step includes, or null.</summary>
    internal string? UsedRunbookId { get; init; }

    /// <summary>The input values passed to the included runbook.</summary>
    internal SortedDictionary<string, string> InputValues { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// The playbook folder of an Ansible step. When it is set, <see cref="Arguments"/> holds the arguments for the Ansible connector.
    /// </summary>
    internal string? PlaybookFolder { get; init; }

    /// <summary>The selector for the hosts that an Ansible step can see in addition to its own, or null.</summary>
    internal string? Inventory { get; init; }

    /// <summary>The question that a manual step asks instead of running a command, or null.</summary>
    internal string? Question { get; init; }

    /// <summary>The script for <c>/bin/sh</c>, or empty if the step has none.</summary>
    internal string Script { get; set; } = "";

    /// <summary>The argument list of a command that needs no shell. Empty if the step has a script.</summary>
    internal IReadOnlyList<string> Arguments { get; set; } = [];

    /// <summary>The condition under which the step runs, or null to always run it.</summary>
    internal string? When { get; set; }

    /// <summary>A description of what the user must write for a placeholder step, or null if the step is complete.</summary>
    internal string? ToDo { get; set; }

    /// <summary>The step's host selector, or null if the source file specifies no hosts.</summary>
    internal string? Hosts { get; set; }

    /// <summary>Whether the step can target more than one host, in which case host order matters.</summary>
    internal bool CanTargetMultipleHosts => CanMatchMultipleHosts(Hosts);

    internal static bool CanMatchMultipleHosts(string? hosts) => hosts is not null && (hosts == "all" || !InventoryHost.IsValidName(hosts));

    internal DraftRollout? Rollout { get; set; }

    /// <summary>The user that the step switches to on the host, or null.</summary>
    internal string? BecomeUser { get; init; }

    /// <summary>The step group that contains this step, or null.</summary>
    internal DraftGroup? Group { get; set; }

    internal string? Timeout { get; set; }

    internal bool IsIdempotent { get; set; }

    internal bool ContinuesOnFailure { get; set; }

    internal IReadOnlyList<SecretReference> Credentials { get; set; } = [];
}
