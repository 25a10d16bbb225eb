using System.Collections.Frozen;
using System.Reflection;
using System.Security.Cryptography;
using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>The effect of a policy rule on the steps that it matches.</summary>
internal enum RuleEffect
{
    /// <summary>The step may not run.</summary>
    Deny,

    /// <summary>The step requires two approvals.</summary>
    TwoKeys,

    /// <summary>The step requires one approval.</summary>
    Approval,
}

internal sealed record AllowEntry(
    ImmutableArray<string> Programs,
    ImmutableArray<string> Subcommands,
    bool StepShell,
    ImmutableArray<EnvironmentProfile> Profiles
)
{
    /// <summary>The services that the command may name. Empty allows any service.</summary>
    public ImmutableArray<string> Services { get; init; } = [];

    /// <summary>The targets that the step may declare. Empty allows any targets, or none.</summary>
    public ImmutableArray<string> Targets { get; init; } = [];

    /// <summary>
    /// Restricts the entry to commands that switch to one of these users with sudo or doas. Empty applies to every command, with or without
    /// a user switch.
    /// </summary>
    public ImmutableArray<string> Accounts { get; init; } = [];

    /// <summary>Whether the entry is limited to read-only use of the programs.</summary>
    public bool Reads { get; init; }

    /// <summary>The only files that the command may write. Empty allows any file.</summary>
    public ImmutableArray<string> Writes { get; init; } = [];

    /// <summary>The entry's line number in the policy file.</summary>
    public int Line { get; init; }
}

/// <summary>A policy rule that matches commands. Empty conditions are ignored, and all other conditions must match.</summary>
internal sealed record CommandRule
{
    public required string Id { get; init; }

    public required RuleEffect Effect { get; init; }

    public required string Reason { get; init; }

    /// <summary>The rule's line number in the policy file.</summary>
    public int Line { get; init; }

    public ImmutableArray<EnvironmentProfile> Profiles { get; init; } = [];

    public ImmutableArray<string> Programs { get; init; } = [];

    public ImmutableArray<string> Arguments { get; init; } = [];

    public ImmutableArray<string> ArgumentPrefixes { get; init; } = [];

    public ImmutableArray<string> Options { get; init; } = [];

    public ImmutableArray<string> Sql { get; init; } = [];

    public ImmutableArray<string> Opaque { get; init; } = [];

    /// <summary>The rule matches if the command names any of these services.</summary>
    public ImmutableArray<string> Services { get; init; } = [];

    /// <summary>The rule matches if the command switches to any of these users with sudo or doas on a host.</summary>
    public ImmutableArray<string> Accounts { get; init; } = [];

    /// <summary>The rule matches if the step declares any of these targets.</summary>
    public ImmutableArray<string> Targets { get; init; } = [];
}

/// <summary>
/// The host counts at which a change has a medium or high blast radius, and the commands whose impact extends beyond their hosts.
/// </summary>
internal sealed record BlastBounds(int Medium, int High, ImmutableArray<EnvironmentProfile> Profiles)
{
    /// <summary>Command rules and the minimum blast radius of the commands that they match.</summary>
    public ImmutableArray<(CommandRule Rule, BlastRadius Radius)> Commands { get; init; } = [];

    /// <summary>Returns the blast radius of a command in a run that changes the given number of hosts.</summary>
    public BlastRadius Of(int hosts, PolicyQuestion question)
    {
        if (!Profiles.IsEmpty && !Profiles.Contains(question.Profile))
            return BlastRadius.Low;
        var counted = hosts >= High ? BlastRadius.High : hosts >= Medium ? BlastRadius.Medium : BlastRadius.Low;
        if (Commands.IsEmpty || counted == BlastRadius.High)
            return counted;
        var facts = question.AnalyzeCommand();
        return Commands.Where(c => RuleMatching.Match(c.Rule, question, facts) is not null).Select(c => c.Radius).Append(counted).Max();
    }
}

/// <summary>
/// The immutable contents of <c>policies/data.yaml</c>: command scopes and rules. <see cref="Revision"/> is the digest of the text, so each
/// decision identifies the exact policy that produced it.
/// </summary>
public sealed class PolicyData
{
    /// <summary>The maximum size of a policy file.</summary>
    public const int MaxBytes = TreeLimits.Bytes;

    private const string ShippedFile = "policies/data.yaml";

    internal PolicyData(string revision) => Revision = revision;

    /// <summary>The SHA-256 of the policy text, in lowercase hex.</summary>
    public string Revision { get; }

    /// <summary>The name of the policy file, as shown in denial messages.</summary>
    public string Source { get; internal init; } = ShippedFile;

    /// <summary>The original text of the policy file.</summary>
    public string Text { get; internal init; } = "";

    /// <summary>If the policy could not be read, the reason why every command is denied; otherwise null.</summary>
    internal string? Closed { get; private init; }

    /// <summary>The line number at which the allow list starts in the policy file.</summary>
    internal int AllowLine { get; init; }

    internal ImmutableArray<string> TrustedFolders { get; init; } = [];

    internal FrozenSet<string> ShellBuiltins { get; init; } = FrozenSet<string>.Empty;

    internal FrozenSet<string> DeniedHosts { get; init; } = FrozenSet<string>.Empty;

    internal ImmutableArray<AllowEntry> Allow { get; init; } = [];

    internal ImmutableArray<CommandRule> Rules { get; init; } = [];

    internal ImmutableArray<Requirement> Requirements { get; init; } = [];

    internal ImmutableArray<Emergency> Emergencies { get; init; } = [];

    /// <summary>Whether decisions depend on the requester, ticket or time.</summary>
    public bool HasRequirements => !Requirements.IsEmpty;

    /// <summary>Conditions that can never be true. Only <see cref="LoadInForce"/> accepts a policy that has any.</summary>
    public IReadOnlyList<RunbookProblem> Warnings { get; internal init; } = [];

    /// <summary>Whether break-glass access can override any requirement's denial.</summary>
    public bool HasBreakGlassExceptions => Requirements.Any(r => r.ExceptBreakGlass);

    /// <summary>Whether decisions depend on the ticket's change record.</summary>
    public bool ReadsChangeRecords => Requirements.Any(r => r.When.ReadsChange) || Emergencies.Any(e => e.When.ReadsChange);

    /// <summary>The prod profiles in which steps that are proven read-only need no approval.</summary>
    internal ImmutableArray<EnvironmentProfile> ReadingUnasked { get; init; } = [];

    /// <summary>The thresholds that raise a change's blast radius above the value that its author declared.</summary>
    internal BlastBounds? Blast { get; init; }

    internal bool ReadsUnasked(EnvironmentProfile profile) => ReadingUnasked.Contains(profile);

    /// <summary>The built-in policy that ships with this build.</summary>
    public static PolicyData Default { get; } = LoadDefault();

    /// <summary>
    /// Creates a policy that denies everything. It replaces an accepted policy that this release cannot read when no earlier version is
    /// available, so that nothing the accepted policy forbids becomes allowed.
    /// </summary>
    public static PolicyData Unusable(string text, string problem) => new(Digest(text)) { Text = text, Closed = problem };

    /// <summary>Parses a policy. Returns null if it has any errors or warnings.</summary>
    /// <param name="problems">The problems found, each with its line and column.</param>
    /// <param name="source">The file name to show in denial messages.</param>
    public static PolicyData? Load(string text, out IReadOnlyList<RunbookProblem> problems, string? source = null)
    {
        if (LoadInForce(text, out problems, source) is not { } data)
            return null;
        problems = data.Warnings;
        return problems.Count == 0 ? data : null;
    }

    /// <summary>
    /// Parses a policy that is already active. Unlike <see cref="Load"/>, this accepts conditions that can never be true and lists them in
    /// <see cref="Warnings"/>. Earlier releases accepted them, and an upgrade must not block all runs.
    /// </summary>
    public static PolicyData? LoadInForce(string text, out IReadOnlyList<RunbookProblem> problems, string? source = null)
    {
        var list = new ProblemList();
        var root = Encoding.UTF8.GetByteCount(text) > TreeLimits.Bytes ? TooLarge(list) : RunbookDialect.ReadYaml(text, list);
        if (root is not null)
            new ShapeChecker(list).Check(root, PolicyShapes.Data, "");
        var data = !list.Any && root is RawMap map ? PolicyDataBinder.Bind(map, list, text, Digest(text), source ?? ShippedFile) : null;
        problems = list.Any ? list.ToList() : [];
        return list.Any ? null : data;
    }

    private static RawNode? TooLarge(ProblemList problems)
    {
        problems.Add(Mark.Start, "", $"The file is larger than {TreeLimits.Bytes} bytes.");
        return null;
    }

    private static string Digest(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    private static PolicyData LoadDefault()
    {
        using var stream = Assembly.GetExecutingAssembly().GetManifestResourceStream("policies/data.yaml")!;
        using var reader = new StreamReader(stream, Encoding.UTF8);
        return Load(reader.ReadToEnd(), out var problems)
            ?? throw new InvalidOperationException("The built-in policy is invalid: " + string.Join("; ", problems));
    }
}
