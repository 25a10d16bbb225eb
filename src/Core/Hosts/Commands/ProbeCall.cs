using Cavra.Actors.Hosts.Programs;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Hosts.Commands;

/// <summary>The ways in which one command can change what a later one matches.</summary>
[Flags]
internal enum HostImpacts
{
    None = 0,
    Content = 1,
    Deletion = 2,
    Metadata = 4,
    Service = 8,
    Signal = 16,
    Unknown = 32,

    /// <summary>A working tree gets another branch or commit.</summary>
    Checkout = 64,

    /// <summary>A repository learns of its remote's commits.</summary>
    Fetch = 128,
}

/// <param name="PathStart">The text with which every affected path starts.</param>
internal sealed record HostImpact(HostImpacts Kind, string PathStart = "")
{
    /// <summary>Whether this deletes the matches of a wildcard or a search, which does not rely on an earlier deletion.</summary>
    public bool IsCleanup { get; init; }

    /// <summary>The affected paths, as <see cref="ChangedPaths"/> describes them.</summary>
    public ImmutableArray<string> Paths { get; init; } = PathStart.Length == 0 ? default : [PathStart.TrimEnd('/') + "*"];

    /// <summary>The names of the files that an edit in place rewrites, or a default array for any other change.</summary>
    public ImmutableArray<string> EditedNames { get; init; }

    public static IEnumerable<HostImpact> ListForStep(PlannedStep step) =>
        HostCommandAnalyzer.ReadMatches(step.Command).Impacts.Select(impact => impact with { Paths = ChangedPaths.Anchor(impact.Paths, step) });

    public bool Overlaps(string start) =>
        start.StartsWith(PathStart, StringComparison.Ordinal) || PathStart.StartsWith(start, StringComparison.Ordinal);
}

/// <summary>One call of a program whose matches a host can list. <c>probe.sh</c> describes the functions.</summary>
/// <param name="Action">What happens to the matches, such as <c>delete</c>.</param>
/// <param name="Unit">What the matches are, as a plural noun.</param>
/// <param name="Script">The name of the script that defines the functions.</param>
public sealed record ProbeCall(
    string Action, string Unit, string Script, string Function, ImmutableArray<HostWord> Arguments, MatchEnforcement Enforcement)
{
    /// <summary>Whether a limited call also needs a new approval if its list has changed.</summary>
    public bool IsAlsoCompared { get; init; }

    /// <summary>Whether a limited call may continue on the host after its step was stopped.</summary>
    public bool SurvivesStop { get; init; }

    /// <summary>The owner, group or mode that the matches get.</summary>
    public string? NewValue { get; init; }

    /// <summary>Tells approvers how the limited call differs from the typed one.</summary>
    public string? LimitNote { get; init; }

    /// <summary>Whether the call changes paths without wildcards, together with everything in them.</summary>
    public bool HasNamedTrees { get; init; }

    /// <summary>Whether the call changes nothing but such trees.</summary>
    public bool HasOnlyTrees { get; init; }

    /// <summary>Set if the worker makes the list from the facts about a Compose project.</summary>
    public ComposeCall? Compose { get; init; }

    /// <summary>Whether an earlier part of the command may change more than the state of a service.</summary>
    public bool FollowsChanges { get; init; }

    /// <summary>Whether an earlier part of the command can change the list.</summary>
    public bool IsDisturbed { get; init; }

    /// <summary>The code that enters the call's directory from that of its step.</summary>
    public string Directory => Site.EnterDirectory + Site.EnterInnerDirectory;

    /// <summary>Whether the list is also compared before the first change of its run, because others can change it at any time.</summary>
    public bool IsCheckedBeforeRun { get; init; }

    /// <inheritdoc cref="IHostProgram.GetSet"/>
    internal ProgramSet Programs { get; init; }

    internal bool UsesDocker { get; init; }

    /// <summary>Whether the list is the output of the call before the pipe, and so needs that call's user.</summary>
    internal bool ListsProducer { get; init; }

    /// <summary>Whether a file can join the matches at any time. A check of the list would then keep a busy directory from ever passing.</summary>
    public bool TakesNewFiles => EmptiesDirectory || IsLimitedPerFile;

    public bool IsSignal => Impacts is [{ Kind: HostImpacts.Signal }];

    public bool IsDeletion => Impacts is [{ Kind: HostImpacts.Deletion }, ..];

    /// <summary>The value of <c>$mode</c> in the script.</summary>
    internal string? Mode { get; init; }

    /// <summary>Set if a compared call could run on some of its matches instead.</summary>
    internal PerFileCommand? PerFile { get; init; }

    /// <summary>Whether a per-file call copies or moves its matches, so that a skipped one is missing at the destination.</summary>
    internal bool PlacesFiles { get; init; }

    /// <summary>The name of a script that <see cref="Script"/> needs, or null.</summary>
    internal string? SharedScript { get; init; }

    /// <summary>What the rest of the command changes.</summary>
    internal ImmutableArray<HostImpact> LaterImpacts { get; init; } = [];

    /// <summary>Whether the list is enforced even after an unknown command.</summary>
    internal bool IsIndependent { get; init; }

    /// <summary>Whether the call names everything that it affects, so that it needs no list on its own.</summary>
    internal bool IsObvious { get; init; }

    /// <summary>Whether the arguments are expanded after switching users. They then appear neither in sudo's log nor in the process list.</summary>
    internal bool IsExpandedAsAccount { get; init; }

    internal ImmutableArray<HostImpact> Impacts { get; init; } = [new(HostImpacts.Unknown)];

    /// <summary>The known kinds of change that can alter the list.</summary>
    internal HostImpacts DependsOn { get; init; }

    /// <summary>The texts with which the listed paths start.</summary>
    internal ImmutableArray<string> PathStarts { get; init; } = [""];

    /// <summary>The words that name the listed paths and their destination, or a default array.</summary>
    internal ImmutableArray<HostWord> Operands { get; init; }

    /// <summary>The <see cref="Operands"/> in their directory, as <see cref="ChangedPaths"/> describes them.</summary>
    internal ImmutableArray<string> Paths { get; init; }

    /// <summary>The last names of the operands, if the list has nothing below them. Otherwise a default array.</summary>
    internal ImmutableArray<string> Names { get; init; }

    /// <summary>Whether a deletion takes everything in a directory, whatever its name or age.</summary>
    internal bool EmptiesDirectory { get; init; }

    /// <summary>Whether the call copies whole trees, which it can only do as typed.</summary>
    public bool CopiesTrees { get; init; }

    internal ProbeSite Site { get; init; } = new();

    private bool IsLimitedPerFile => PerFile is not null && Enforcement == MatchEnforcement.Limited;

    private bool IsSelective =>
        !EmptiesDirectory && (Impacts[0].IsCleanup || (!Operands.IsDefault && Operands.Any(operand => operand.HasWildcard)));

    /// <summary>Returns whether the rest of the command or run may rely on this limited call having reached every match.</summary>
    /// <param name="owner">The step of the call.</param>
    public bool HasDependents(PlannedStep owner, IEnumerable<PlannedStep> laterSteps, string host)
    {
        var changes = laterSteps.Where(step => step.IsChange);
        if (IsSignal)
            return !LaterImpacts.IsEmpty || changes.Any();

        var anchored = ChangedPaths.Anchor(Paths, owner);
        var ownImpacts = LaterImpacts.Where(impact => !ChangedPaths.AreApart(Paths, impact.Paths));
        var stepImpacts = changes.Where(step => step.HostNames.Contains(host))
            .SelectMany(HostImpact.ListForStep)
            .Where(impact => PathStarts.Any(impact.Overlaps) && !ChangedPaths.AreApart(anchored, impact.Paths));

        // Even a cleanup could delete the only copy of a skipped file, and a restart could load half of a release.
        if (PlacesFiles)
            return ownImpacts.Concat(stepImpacts).Any();

        // A file that a selective deletion keeps could as well have arrived just after it.
        if (IsDeletion)
        {
            var impacts = ownImpacts.Concat(stepImpacts.Where(impact => impact.Kind is not (HostImpacts.Service or HostImpacts.Signal)));
            return !IsSelective && impacts.Any(impact => !impact.IsCleanup);
        }

        return IsLimitedPerFile && ownImpacts.Concat(stepImpacts)
            .Any(impact => impact is { Kind: HostImpacts.Deletion, IsCleanup: false } && PathStarts.Any(impact.Overlaps));
    }

    public bool DependsOnStep(PlannedStep step) => HostCommandAnalyzer.ReadMatches(step.Command).Impacts.Any(IsDisturbedBy);

    /// <param name="owner">The step of the call.</param>
    public bool IsChangedByStep(PlannedStep earlier, PlannedStep owner) => HostImpact.ListForStep(earlier).Any(InStep(owner).IsChangedBy);

    internal ProbeCall InStep(PlannedStep step) => this with { Paths = ChangedPaths.Anchor(Paths, step) };

    /// <summary>An edit replaces its file, so it matters to a list only if that can be one of the matches.</summary>
    internal bool IsChangedBy(HostImpact impact) =>
        IsDisturbedBy(impact) && !ChangedPaths.AreApart(Paths, impact.Paths) && !ChangedPaths.AreDifferentNames(Names, impact.EditedNames);

    /// <summary>Compares only the starts of paths. It decides the order of numbered previews, which must stay as it is.</summary>
    internal bool IsDisturbedBy(HostImpact impact) =>
        (IsIndependent ? DependsOn : DependsOn | HostImpacts.Unknown).HasFlag(impact.Kind) && PathStarts.Any(impact.Overlaps);
}

/// <summary>Where a call is in its script, and how it gets its directory and user.</summary>
internal sealed record ProbeSite
{
    /// <summary>The offset of the call's first word, or null if it cannot be replaced.</summary>
    public int? Start { get; init; }

    /// <summary>The <c>cd</c> commands before the call, each followed by <c>&amp;&amp;</c>.</summary>
    public string EnterDirectory { get; init; } = "";

    /// <summary>The same for the commands inside <c>sh -c</c>.</summary>
    public string EnterInnerDirectory { get; init; } = "";

    /// <summary><c>sudo</c>, <c>doas</c> or null.</summary>
    public string? BecomeProgram { get; init; }

    public string? Account { get; init; }

    /// <inheritdoc cref="ProgramCall.KeepsEnvironment"/>
    public bool KeepsEnvironment { get; init; }
}

/// <summary>The calls in a command that have a list.</summary>
/// <param name="Text">The command as a script.</param>
/// <param name="HasOtherChanges">Whether another part of the command may change more than the state of a service.</param>
public sealed record ProbedCommand(string Text, ImmutableArray<ProbeCall> Calls, bool HasOtherChanges)
{
    internal static readonly ProbedCommand Unknown = new("", [], HasOtherChanges: true);

    public bool SwitchesUser => Calls.Any(call => call.Site.Account is not null);

    internal ImmutableArray<HostImpact> Impacts { get; init; } = [new(HostImpacts.Unknown)];

    internal bool NeedsList => Calls.Any(call => !call.IsObvious);
}
