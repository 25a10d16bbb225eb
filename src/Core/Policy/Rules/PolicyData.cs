using System.Collections.Frozen;
using System.Reflection;
using System.Security.Cryptography;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Policy.Emergencies;
using Cavra.Actors.Policy.Presets;
using Cavra.Actors.Policy.Requirements;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Policy.Teams;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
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

internal sealed record AllowListEntry(
    ImmutableArray<string> Programs,
    ImmutableArray<string> Subcommands,
    bool StepShell,
    ImmutableArray<EnvironmentProfile> Profiles
)
{
    /// <summary>The only argument lists that the command may have (see <see cref="ArgumentPatternMatcher"/>). Empty allows any.</summary>
    public ImmutableArray<ImmutableArray<string>> Arguments { get; init; } = [];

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
    public bool IsReadOnly { get; init; }

    /// <summary>Whether the entry has the program <c>*</c> and <c>reads: true</c>, so that it covers every program with known reads.</summary>
    public bool IsForAllReads { get; init; }

    /// <summary>The only files that the command may write. Empty allows any file.</summary>
    public ImmutableArray<string> WritableFiles { get; init; } = [];

    /// <summary>For an entry from the <c>tools</c> section, the invocations that it allows.</summary>
    public DeclaredTool? Tool { get; init; }

    /// <summary>The entry's line number in the policy file.</summary>
    public int Line { get; init; }

    /// <summary>Whether a preset supplies the entry. Its line is then a line of the shipped policy.</summary>
    public bool IsFromPreset { get; init; }
}

/// <summary>A policy rule that matches commands. Empty conditions are ignored, and all other conditions must match.</summary>
internal sealed record CommandRule
{
    public required string Id { get; init; }

    public required RuleEffect Effect { get; init; }

    public required string Reason { get; init; }

    /// <summary>The rule's line number in the policy file.</summary>
    public int Line { get; init; }

    /// <summary>Whether a preset supplies the rule. Its line is then a line of the shipped policy.</summary>
    public bool IsFromPreset { get; init; }

    public ImmutableArray<EnvironmentProfile> Profiles { get; init; } = [];

    public ImmutableArray<string> Programs { get; init; } = [];

    public ImmutableArray<string> Arguments { get; init; } = [];

    public ImmutableArray<string> ArgumentPrefixes { get; init; } = [];

    public ImmutableArray<string> Options { get; init; } = [];

    public ImmutableArray<string> Sql { get; init; } = [];

    public ImmutableArray<string> OpaqueTypes { get; init; } = [];

    /// <summary>Whether the rule ignores commands that are proven read-only, such as <c>fdisk -l</c>.</summary>
    public bool ExceptsReads { get; init; }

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
internal sealed record BlastRadiusThresholds(int Medium, int High, ImmutableArray<EnvironmentProfile> Profiles)
{
    /// <summary>Command rules and the minimum blast radius of the commands that they match.</summary>
    public ImmutableArray<(CommandRule Rule, BlastRadius Radius)> Commands { get; init; } = [];

    /// <summary>Returns the blast radius of a command in a run that changes the given number of hosts.</summary>
    public BlastRadius ComputeBlastRadius(int hostCount, PolicyQuestion question)
    {
        if (!Profiles.IsEmpty && !Profiles.Contains(question.Profile))
            return BlastRadius.Low;
        var radiusByHosts = hostCount >= High ? BlastRadius.High : hostCount >= Medium ? BlastRadius.Medium : BlastRadius.Low;
        if (Commands.IsEmpty || radiusByHosts == BlastRadius.High)
            return radiusByHosts;
        return new[] { radiusByHosts, ComputeForCommands(question, question.AnalyzeCommand()) }.Max();
    }

    /// <summary>Returns the blast radius that the commands have on any number of hosts.</summary>
    public BlastRadius ComputeForCommands(PolicyQuestion question, CommandAnalysisResult facts)
    {
        if (!Profiles.IsEmpty && !Profiles.Contains(question.Profile))
            return BlastRadius.Low;
        // `kubectl get pods -A` changes nothing, whatever the rest of its step does.
        return Commands.Where(c => CommandRuleMatcher.FindMatch(c.Rule with { ExceptsReads = true }, question, facts) is not null)
            .Select(c => c.Radius).Append(BlastRadius.Low).Max();
    }
}

/// <summary>
/// The immutable contents of <c>policies/data.yaml</c>: command scopes and rules. Each decision carries <see cref="DecisionRevision"/>,
/// which identifies the exact policy that produced it.
/// </summary>
public sealed class PolicyData
{
    /// <summary>The maximum size of a policy file.</summary>
    public const int MaxBytes = RunbookDocumentLimits.MaxBytes;

    private const string BuiltInPolicyFile = "policies/data.yaml";

    internal PolicyData(string revision) => Revision = revision;

    /// <summary>The SHA-256 of the policy text, in lowercase hex. An upgrade never changes it, so proposals and workers can refer to it.</summary>
    public string Revision { get; }

    /// <summary>
    /// The revision in plans and decisions. With a preset, it is <c>REVISION+PRESET.DIGEST</c>, where the digest covers the shipped files
    /// that the policy builds on. Otherwise it equals <see cref="Revision"/>.
    /// </summary>
    public string DecisionRevision => field ??= Preset is null ? Revision : $"{Revision}+{Preset}.{PresetDigest}";

    /// <summary>Identifies the policy without its access list. A read grant binds the entries of its own targets instead.</summary>
    public string ReadGrantRevision => field ??= Preset is null ? Revision : AccessListEditor.ComputeRevisionWithoutList(this);

    /// <summary>The preset that the policy builds on, <c>team</c> or <c>strict</c>, or null if it stands alone.</summary>
    public string? Preset { get; internal init; }

    /// <summary>The preset's settings, with the changes that the policy makes to them.</summary>
    public PolicySettings Settings { get; internal init; } = PolicySettings.Strict;

    /// <summary>The looser settings of the preset that this policy lacks, because it is from release 1.3.0 or earlier.</summary>
    public ImmutableArray<(string Name, string Value)> WithheldSettings { get; internal init; } = [];

    /// <summary>The same text as a new policy, which has the <see cref="WithheldSettings"/>.</summary>
    public PolicyData WithWholePreset => field ??= WithheldSettings.IsEmpty ? this : LoadAllowingWarnings(Text, out _, Source)!;

    /// <summary>A text that has this policy's meaning if it is read as a new policy. Workers receive it, and edits start from it.</summary>
    public string ExplicitText => field ??= WrittenSettingsEditor.WriteWithheld(this);

    /// <summary>Identifies what the preset supplies.</summary>
    internal string PresetDigest { get; init; } = "";

    /// <summary>Whether the policy names a preset and only tightens it, so that it allows nothing that the preset alone would not.</summary>
    public bool OnlyTightensPreset { get; internal init; }

    /// <summary>The line that names the preset.</summary>
    internal int PresetLine { get; init; }

    /// <summary>Recognizes the shipped credential files under every preset, and the policy's own.</summary>
    internal CredentialPathMatcher CredentialMatcher =>
        field ??= new(CredentialFileDetector.ShippedPatterns.Union(CredentialFiles, StringComparer.Ordinal));

    /// <summary>The files that cannot be read without approval, even where other reads can.</summary>
    internal ImmutableArray<string> CredentialFiles { get; init; } = [];

    /// <summary>The patterns that the policy adds to the shipped ones.</summary>
    internal ImmutableArray<string> OwnCredentialFiles =>
        [.. CredentialFiles.Except(SensitiveReads.CredentialFileDetector.ShippedPatterns, StringComparer.Ordinal)];

    /// <summary>The name of the policy file, as shown in denial messages.</summary>
    public string Source { get; internal init; } = BuiltInPolicyFile;

    /// <summary>The original text of the policy file.</summary>
    public string Text { get; internal init; } = "";

    /// <summary>If the policy could not be read, the reason why every command is denied; otherwise null.</summary>
    internal string? DenyAllReason { get; private init; }

    /// <summary>The line number at which the allow list starts in the policy file.</summary>
    internal int AllowListLine { get; init; }

    internal ImmutableArray<string> TrustedFolders { get; init; } = [];

    internal FrozenSet<string> ShellBuiltins { get; init; } = FrozenSet<string>.Empty;

    internal FrozenSet<string> DeniedHosts { get; init; } = FrozenSet<string>.Empty;

    internal ImmutableArray<AllowListEntry> AllowList { get; init; } = [];

    internal ImmutableArray<DeclaredTool> Tools { get; init; } = [];

    internal ImmutableArray<CommandRule> Rules { get; init; } = [];

    internal ImmutableArray<PolicyRequirement> Requirements { get; init; } = [];

    internal ImmutableArray<EmergencyRule> Emergencies { get; init; } = [];

    /// <summary>The access list.</summary>
    public ImmutableArray<AccessRule> AccessRules { get; internal init; } = [];

    /// <summary>The IDs, or ID prefixes followed by <c>*</c>, of the runbooks that always use <c>prod-critical</c> in prod.</summary>
    public ImmutableArray<string> CriticalRunbooks { get; internal init; } = [];

    /// <summary>Whether decisions depend on the requester, ticket or time.</summary>
    public bool HasRequirements => !Requirements.IsEmpty;

    /// <summary>Conditions that can never be true. Only <see cref="LoadAllowingWarnings"/> accepts a policy that has any.</summary>
    public IReadOnlyList<RunbookProblem> Warnings { get; internal init; } = [];

    /// <summary>Whether break-glass access can override any requirement's denial.</summary>
    public bool HasBreakGlassExceptions => Requirements.Any(r => r.AllowsBreakGlass);

    /// <summary>Whether decisions depend on the ticket's change record.</summary>
    public bool ReadsChangeRecords => Requirements.Any(r => r.When.DependsOnChangeRecord) || Emergencies.Any(e => e.When.DependsOnChangeRecord);

    /// <summary>The prod profiles in which steps that are proven read-only need no approval.</summary>
    internal ImmutableArray<EnvironmentProfile> ReadAutoApprovalProfiles { get; init; } = [];

    /// <summary>The thresholds that raise a change's blast radius above the value that its author declared.</summary>
    internal BlastRadiusThresholds? BlastThresholds { get; init; }

    /// <summary>Whether a step that inspects nothing, such as <c>echo</c>, counts as a read. Dev must not ask for more than prod.</summary>
    internal bool TreatsHarmlessStepsAsReads(EnvironmentProfile profile) =>
        (profile == EnvironmentProfile.DevFlex ? Settings : GetApprovalSettings(profile)).ShouldAutoApproveReads;

    internal bool ShouldAutoApproveReads(EnvironmentProfile profile) =>
        ReadAutoApprovalProfiles.Contains(profile) || GetApprovalSettings(profile).ShouldAutoApproveReads;

    /// <summary>Returns whether a read that names a credential file needs approval.</summary>
    internal bool AsksForCredentialFiles(EnvironmentProfile profile) => !ReadAutoApprovalProfiles.Contains(profile)
        && (GetApprovalSettings(profile).ShouldAutoApproveReads || EnvironmentProfileCatalog.GetRules(profile).Environment == TargetEnvironment.Prod);

    /// <summary>Returns whether a typed query needs approval.</summary>
    /// <param name="allowsReads">Whether the database has <c>auto_approve_reads</c>.</param>
    public bool AsksForQueries(TargetEnvironment environment, bool allowsReads)
    {
        if (environment == TargetEnvironment.Dev) return false;
        var profile = environment == TargetEnvironment.Prod ? EnvironmentProfile.ProdStandard : EnvironmentProfile.StagingStandard;
        return AsksForCredentialFiles(profile) && !(allowsReads && Settings.ShouldAutoApproveReads);
    }

    /// <summary>Returns the settings that decide approvals in a profile. No setting changes those of prod-critical or dev-flex.</summary>
    public PolicySettings GetApprovalSettings(EnvironmentProfile profile) =>
        PolicyPresetCatalog.Profiles.Contains(profile) ? Settings : PolicySettings.Strict;

    /// <summary>Formats the place of a rule or an allow list entry for a message.</summary>
    internal string FormatLocation(int line, bool isFromPreset) =>
        isFromPreset ? $"the {Preset} preset ({BuiltInPolicyFile}, line {line})" : $"{Source} (line {line})";

    /// <summary>The built-in policy that ships with this build.</summary>
    public static PolicyData Default { get; } = LoadDefault();

    /// <summary>
    /// Creates a policy that denies everything. It replaces an accepted policy that this release cannot read when no earlier version is
    /// available, so that nothing the accepted policy forbids becomes allowed.
    /// </summary>
    public static PolicyData CreateDenyAll(string text, string problem) => new(ComputeRevision(text))
    {
        Text = text,
        DenyAllReason = problem,
        AccessRules = text.Contains(AccessRuleReader.Section + ":", StringComparison.Ordinal) ? [AccessRule.CloseAll] : [],
    };

    /// <summary>Parses a policy. Returns null if it has any errors or warnings.</summary>
    /// <param name="problems">The problems found, each with its line and column.</param>
    /// <param name="source">The file name to show in denial messages.</param>
    public static PolicyData? Load(string text, out IReadOnlyList<RunbookProblem> problems, string? source = null)
    {
        if (LoadAllowingWarnings(text, out problems, source) is not { } data)
            return null;
        problems = data.Warnings;
        return problems.Count == 0 ? data : null;
    }

    /// <summary>
    /// Parses a policy that is already active. Unlike <see cref="Load"/>, this accepts conditions that can never be true and lists them in
    /// <see cref="Warnings"/>. Earlier releases accepted them, and an upgrade must not block all runs.
    /// </summary>
    public static PolicyData? LoadAllowingWarnings(string text, out IReadOnlyList<RunbookProblem> problems, string? source = null) =>
        Parse(text, out problems, source, isStored: false);

    /// <summary>Parses a policy from release 1.3.0 or earlier, which gains only the stricter of the settings that its preset has gained.</summary>
    public static PolicyData? LoadStored(string text, out IReadOnlyList<RunbookProblem> problems, string? source = null) =>
        Parse(text, out problems, source, isStored: true);

    private static PolicyData? Parse(string text, out IReadOnlyList<RunbookProblem> problems, string? source, bool isStored)
    {
        var problemList = new RunbookProblemCollector();
        var root = Encoding.UTF8.GetByteCount(text) > RunbookDocumentLimits.MaxBytes
            ? ReportFileTooLarge(problemList)
            : RunbookDialect.ReadYaml(text, problemList);
        if (root is not null)
            new ShapeValidator(problemList).ValidateNode(root, PolicyFileSchema.GetShape(root), "");
        var data = !problemList.HasProblems && root is RawMap map
            ? PolicyDataBinder.Bind(map, problemList, text, ComputeRevision(text), source ?? BuiltInPolicyFile)
            : null;
        if (data is not null)
            data = PolicyPresetBinder.ApplyPreset(data, (RawMap)root!, problemList, source ?? "the policy file", isStored);
        problems = problemList.HasProblems ? problemList.ToSortedList() : [];
        return problemList.HasProblems ? null : data;
    }

    private static RawNode? ReportFileTooLarge(RunbookProblemCollector problems)
    {
        problems.Add(SourcePosition.Start, "", $"The file is larger than {RunbookDocumentLimits.MaxBytes} bytes.");
        return null;
    }

    private static string ComputeRevision(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    /// <summary>Reads one of the files in <c>policies/</c> that are embedded in this assembly.</summary>
    internal static string ReadShippedFile(string path)
    {
        using var stream = Assembly.GetExecutingAssembly().GetManifestResourceStream(path)!;
        using var reader = new StreamReader(stream, Encoding.UTF8);
        return reader.ReadToEnd();
    }

    private static PolicyData LoadDefault() => Load(ReadShippedFile(BuiltInPolicyFile), out var problems)
        ?? throw new InvalidOperationException("The built-in policy is invalid: " + string.Join("; ", problems));
}
