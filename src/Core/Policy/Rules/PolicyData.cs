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

/// <summary>What a rule does to the steps that it matches.</summary>
internal enum RuleEffect
{
    /// <summary>The step may not run.</summary>
    Deny,

    /// <summary>Two people must agree.</summary>
    TwoKeys,

    /// <summary>One person must agree.</summary>
    Approval,
}

/// <summary>An entry of the allow-list.</summary>
internal sealed record AllowEntry(
    ImmutableArray<string> Programs,
    ImmutableArray<string> Subcommands,
    bool StepShell,
    ImmutableArray<EnvironmentProfile> Profiles
)
{
    /// <summary>Services that may be named; any when empty.</summary>
    public ImmutableArray<string> Services { get; init; } = [];

    /// <summary>Targets that the step may declare; any or none when empty.</summary>
    public ImmutableArray<string> Targets { get; init; } = [];

    /// <summary>Accounts that steps become by sudo or doas, for which alone it holds; it holds for all, and without any, when empty.</summary>
    public ImmutableArray<string> Accounts { get; init; } = [];

    /// <summary>Whether it holds only for commands that read.</summary>
    public bool Reads { get; init; }

    /// <summary>Files that it may write, and no others; any when empty.</summary>
    public ImmutableArray<string> Writes { get; init; } = [];

    /// <summary>Its line in the file.</summary>
    public int Line { get; init; }
}

/// <summary>A rule on commands. Empty conditions do not restrict; the others must all hold.</summary>
internal sealed record CommandRule
{
    public required string Id { get; init; }

    public required RuleEffect Effect { get; init; }

    public required string Reason { get; init; }

    /// <summary>Its line in the file.</summary>
    public int Line { get; init; }

    public ImmutableArray<EnvironmentProfile> Profiles { get; init; } = [];

    public ImmutableArray<string> Programs { get; init; } = [];

    public ImmutableArray<string> Arguments { get; init; } = [];

    public ImmutableArray<string> ArgumentPrefixes { get; init; } = [];

    public ImmutableArray<string> Options { get; init; } = [];

    public ImmutableArray<string> Sql { get; init; } = [];

    public ImmutableArray<string> Opaque { get; init; } = [];

    /// <summary>Services of which one is named.</summary>
    public ImmutableArray<string> Services { get; init; } = [];

    /// <summary>Accounts that the command gets by sudo or doas on a host.</summary>
    public ImmutableArray<string> Accounts { get; init; } = [];

    /// <summary>Targets of which the step declares one.</summary>
    public ImmutableArray<string> Targets { get; init; } = [];
}

/// <summary>From when on a change has medium and high blast radius: numbers of hosts, and commands that reach further than their hosts.</summary>
internal sealed record BlastBounds(int Medium, int High, ImmutableArray<EnvironmentProfile> Profiles)
{
    /// <summary>Commands with their radius.</summary>
    public ImmutableArray<(CommandRule Rule, BlastRadius Radius)> Commands { get; init; } = [];

    /// <summary>The radius of a command in a run that changes so many hosts.</summary>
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
/// The content of <c>policies/data.yaml</c>: command scopes and rules. Immutable; <see cref="Revision"/> is the digest of the text, so that a
/// decision names exactly the data that made it.
/// </summary>
public sealed class PolicyData
{
    /// <summary>Longest text of a file, bytes.</summary>
    public const int MaxBytes = TreeLimits.Bytes;

    private const string ShippedFile = "policies/data.yaml";

    internal PolicyData(string revision) => Revision = revision;

    /// <summary>SHA-256 of the text, lower-case hex.</summary>
    public string Revision { get; }

    /// <summary>The file that it was read from, as denials name it.</summary>
    public string Source { get; internal init; } = ShippedFile;

    /// <summary>The text.</summary>
    public string Text { get; internal init; } = "";

    /// <summary>Why nothing at all is allowed; null for data that could be read.</summary>
    internal string? Closed { get; private init; }

    /// <summary>The line of the file where the allow-list starts.</summary>
    internal int AllowLine { get; init; }

    internal ImmutableArray<string> TrustedFolders { get; init; } = [];

    internal FrozenSet<string> ShellBuiltins { get; init; } = FrozenSet<string>.Empty;

    internal FrozenSet<string> DeniedHosts { get; init; } = FrozenSet<string>.Empty;

    internal ImmutableArray<AllowEntry> Allow { get; init; } = [];

    internal ImmutableArray<CommandRule> Rules { get; init; } = [];

    internal ImmutableArray<Requirement> Requirements { get; init; } = [];

    internal ImmutableArray<Emergency> Emergencies { get; init; } = [];

    /// <summary>Whether decisions depend on who asks, for which ticket and when.</summary>
    public bool HasRequirements => !Requirements.IsEmpty;

    /// <summary>Conditions that can never be true. Only <see cref="LoadInForce"/> accepts data that has any.</summary>
    public IReadOnlyList<RunbookProblem> Warnings { get; internal init; } = [];

    /// <summary>Whether a break-glass can lift a denial.</summary>
    public bool HasBreakGlassExceptions => Requirements.Any(r => r.ExceptBreakGlass);

    /// <summary>Whether decisions depend on the ticket's change record.</summary>
    public bool ReadsChangeRecords => Requirements.Any(r => r.When.ReadsChange) || Emergencies.Any(e => e.When.ReadsChange);

    /// <summary>Profiles of prod in which a step that is proven to only read asks nobody.</summary>
    internal ImmutableArray<EnvironmentProfile> ReadingUnasked { get; init; } = [];

    /// <summary>From how many hosts on a change has more than low blast radius, whatever its author says.</summary>
    internal BlastBounds? Blast { get; init; }

    internal bool ReadsUnasked(EnvironmentProfile profile) => ReadingUnasked.Contains(profile);

    /// <summary>The data shipped with this build.</summary>
    public static PolicyData Default { get; } = LoadDefault();

    /// <summary>
    /// Data that allow nothing, in place of accepted ones that this release cannot read while no earlier ones are known: what they forbade must not
    /// be allowed meanwhile.
    /// </summary>
    public static PolicyData Unusable(string text, string problem) => new(Digest(text)) { Text = text, Closed = problem };

    /// <summary>Reads the data; null with the problems when anything in it is wrong (line and column each).</summary>
    /// <param name="text">The file's text.</param>
    /// <param name="problems">What is wrong, none when the data can be used.</param>
    /// <param name="source">The file's name for denials.</param>
    public static PolicyData? Load(string text, out IReadOnlyList<RunbookProblem> problems, string? source = null)
    {
        if (LoadInForce(text, out problems, source) is not { } data)
            return null;
        problems = data.Warnings;
        return problems.Count == 0 ? data : null;
    }

    /// <summary>
    /// Reads data that is already in force. Unlike <see cref="Load"/>, it accepts conditions that can never be true and lists them in
    /// <see cref="Warnings"/>: earlier releases accepted them, and an upgrade must not stop all runs.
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
