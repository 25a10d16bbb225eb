using Cavra.Actors.Hosts;

namespace Cavra.Actors.Importers;

/// <summary>A part of the file that the runbook does not have.</summary>
/// <param name="Line">Where it stands.</param>
/// <param name="What">What it is.</param>
/// <param name="Instead">What to write instead.</param>
/// <param name="IsOpen">Whether it decides what runs, so that the runbook waits for a person (<see cref="Runbooks.Model.OpenPoint"/>).</param>
internal sealed record MissingPart(int Line, string What, string Instead, bool IsOpen = false);

/// <summary>A runbook while it is made from another tool's file.</summary>
/// <param name="source">What it is made from, for the comment at its top.</param>
/// <param name="file">Its file's name.</param>
/// <param name="title">One line for people.</param>
internal sealed class RunbookDraft(string source, string file, string title)
{
    internal string Source { get; } = source;

    internal string Title { get; } = title;

    internal string Id { get; set; } = "";

    internal string? Description { get; set; }

    internal List<DraftInput> Inputs { get; } = [];

    internal List<DraftStep> Steps { get; } = [];

    internal List<MissingPart> Missing { get; } = [];

    /// <summary>Open points that belong to no step.</summary>
    internal List<string> OpenPoints { get; } = [];

    /// <summary>Names a part that changes nothing about what runs, or that nobody can overlook: an input that must be given, a credential.</summary>
    internal void Miss(int line, string what, string instead) => Add(new MissingPart(line, what, instead));

    /// <summary>Names a part that decides what runs: the order, the hosts, a condition, a command.</summary>
    internal void Open(int line, string what, string instead)
    {
        if (Add(new MissingPart(line, what, instead, IsOpen: true))) OpenPoints.Add(PointOf(line, what, instead));
    }

    /// <summary>Names a step that is not taken, and keeps its place in the order.</summary>
    internal void MissStep(int line, string name, string what, string instead) => Steps.Add(ToWrite(line, name, what, instead));

    /// <summary>A step that a person has to write.</summary>
    internal DraftStep ToWrite(int line, string name, string what, string instead)
    {
        Add(new MissingPart(line, what, instead, IsOpen: true));
        return new DraftStep(line, name) { ToDo = PointOf(line, what, instead) };
    }

    /// <summary>An input by which the operator names the hosts that the file's own words cannot.</summary>
    internal string HostsInput(int line)
    {
        const string name = "target_hosts";
        if (!Inputs.Exists(i => i.Name == name))
            Inputs.Add(new DraftInput(line, name) { Type = "hosts", IsRequired = true, Description = "Names (web-1, web-2) or labels (group=web)" });
        return $"{{{{inputs.{name}}}}}";
    }

    /// <summary>
    /// Makes the steps from one on a group that is done for one host after the other; false when a runbook cannot have them so: they act on different
    /// hosts, or use other runbooks.
    /// </summary>
    internal bool Group(int from)
    {
        var steps = Steps[from..];
        var places = steps.Where(s => s.ToDo is null).Select(s => (s.Hosts, s.Rollout)).Distinct().ToList();
        if (steps.Exists(s => s.Use is not null) || places is not [({ } hosts, var rollout)])
            return false;
        var group = new DraftGroup(hosts, rollout);
        steps.ForEach(s => s.Group = group);
        return true;
    }

    /// <summary>The steps as the runbook lists them: those of a group together, every other one alone.</summary>
    internal IEnumerable<List<DraftStep>> Together()
    {
        for (var i = 0; i < Steps.Count;)
        {
            var group = Steps[i].Group;
            var steps = Steps.Skip(i).TakeWhile((s, n) => n == 0 || (group is not null && s.Group == group)).ToList();
            yield return steps;
            i += steps.Count;
        }
    }

    // As it stands in the runbook.
    private string PointOf(int line, string what, string instead) => $"{what} ({file}:{line}): {instead}";

    private bool Add(MissingPart part)
    {
        if (Missing.Contains(part)) return false;
        Missing.Add(part);
        return true;
    }
}

/// <summary>An input to be.</summary>
internal sealed class DraftInput(int line, string name)
{
    internal int Line { get; } = line;

    internal string Name { get; } = name;

    internal string? Type { get; set; }

    internal bool IsRequired { get; set; }

    internal string? Default { get; set; }

    /// <summary>The default of a list.</summary>
    internal IReadOnlyList<string> Defaults { get; set; } = [];

    internal string? Pattern { get; set; }

    internal IReadOnlyList<string> Enum { get; set; } = [];

    internal string? Description { get; set; }

    /// <summary>Most characters of a value, or null.</summary>
    internal int? MaxLength { get; init; }

    /// <summary>Whether it stands in a script where a shell takes its value apart: outside quotes.</summary>
    internal bool IsBare { get; private set; }

    /// <summary>Whether it stands where a shell fills in variables, but leaves quotes alone: in double quotes.</summary>
    internal bool IsInText { get; private set; }

    /// <summary>Whether it stands where its value is taken as it is: in single quotes, or as the argument of a module.</summary>
    internal bool IsAsItIs { get; private set; }

    /// <summary>Notes a place in a script, by the quote or bracket that is open there.</summary>
    internal void StandsAt(char open)
    {
        IsBare |= open is ' ' or '(';
        IsInText |= open == '"';
        IsAsItIs |= open == '\'';
    }

    /// <summary>The same input for a runbook that uses this one.</summary>
    internal DraftInput Copy() => new(Line, Name)
    {
        Type = Type,
        IsRequired = IsRequired,
        Default = Default,
        Defaults = Defaults,
        Pattern = Pattern,
        Enum = Enum,
        Description = Description,
        MaxLength = MaxLength,
    };

    /// <summary>A name as runbooks allow it.</summary>
    internal static string NameOf(string name)
    {
        var safe = string.Concat(name.Select(c => char.IsAsciiLetterOrDigit(c) ? c : '_'));
        safe = safe.Length == 0 || char.IsAsciiDigit(safe[0]) ? "_" + safe : safe;
        return safe.Length > 64 ? safe[..64] : safe;
    }
}

/// <summary>How a step goes from host to host; null where the file says nothing.</summary>
internal sealed record DraftRollout(string? AtOnce = null, string? StopAfter = null, string? Canary = null);

/// <summary>What steps have in common that are done for one host after the other.</summary>
internal sealed record DraftGroup(string Hosts, DraftRollout? Rollout);

/// <summary>A step to be.</summary>
internal sealed class DraftStep(int line, string name)
{
    internal int Line { get; } = line;

    internal string Name { get; } = name;

    /// <summary>The runbook whose steps belong here, or null.</summary>
    internal string? Use { get; init; }

    /// <summary>What that runbook is given.</summary>
    internal SortedDictionary<string, string> With { get; } = new(StringComparer.Ordinal);

    /// <summary>For a playbook: the folder in which it lies. Then the words are those of the connector for Ansible.</summary>
    internal string? Playbooks { get; init; }

    /// <summary>What a person is asked here, in place of a command; or null.</summary>
    internal string? Ask { get; init; }

    /// <summary>A script for /bin/sh, or empty.</summary>
    internal string Script { get; set; } = "";

    /// <summary>A list of words, for what needs no shell; empty for a script.</summary>
    internal IReadOnlyList<string> Words { get; set; } = [];

    /// <summary>When it runs; null for always.</summary>
    internal string? When { get; set; }

    /// <summary>What a person has to write here, or null when the step is whole.</summary>
    internal string? ToDo { get; set; }

    /// <summary>Where it acts; null where the file says no hosts.</summary>
    internal string? Hosts { get; set; }

    /// <summary>Whether it may act on several hosts, so that their order counts.</summary>
    internal bool HasSeveralHosts => AreSeveral(Hosts);

    internal static bool AreSeveral(string? hosts) => hosts is not null && (hosts == "all" || !InventoryHost.IsName(hosts));

    internal DraftRollout? Rollout { get; set; }

    /// <summary>The account that it becomes there, or null.</summary>
    internal string? Become { get; init; }

    /// <summary>The group in which it stands, or null.</summary>
    internal DraftGroup? Group { get; set; }

    internal string? Timeout { get; set; }

    internal bool IsIdempotent { get; set; }

    internal bool ContinuesOnFailure { get; set; }

    internal IReadOnlyList<SecretReference> Credentials { get; set; } = [];
}
