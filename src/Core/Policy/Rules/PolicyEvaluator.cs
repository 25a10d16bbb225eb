using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Policy.Databases;
using Cavra.Actors.Policy.Folders;
using Cavra.Actors.Policy.Kubernetes;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Rules;

/// <summary>
/// The built-in policy evaluator, shared by previews, enforcement and workers. Evaluation is a pure function of the question and the
/// policy. A command that cannot be analyzed is never allowed by default.
/// </summary>
public static class PolicyEvaluator
{
    /// <summary>The ID of the rule that requires two approvals for a high blast radius.</summary>
    public const string HighBlastRule = "two-key.high-blast";

    /// <summary>The ID of the rule that requires two approvals for a step marked as destructive.</summary>
    public const string DeclaredDestructiveRule = "two-key.declared-destructive";

    /// <summary>The ID of the rule that requires two approvals for an irreversible step where rollback is mandatory.</summary>
    public const string IrreversibleRule = "two-key.irreversible";

    /// <summary>The ID of the rule that requires one approval for an irreversible step, if the policy's settings allow that.</summary>
    public const string IrreversibleApprovalRule = "approval.irreversible";

    /// <summary>The ID of the rule that denies programs that are not on the allow list.</summary>
    public const string AllowListRule = "scope.allow-list";

    /// <summary>The ID of the rule that denies network access when the profile's sandbox has none.</summary>
    public const string NoNetworkRule = "network.none";

    /// <summary>The ID of the rule that allows a command when every program that it starts is in scope.</summary>
    public const string InScopeRule = "scope.allowed";

    /// <summary>The ID of the rule that denies everything when the accepted policy cannot be read.</summary>
    public const string UnreadableRule = "policy.unreadable";

    /// <summary>Evaluates one command against the policy.</summary>
    /// <param name="folders">The folders of the plan's steps, by digest. Without them, only a typed command's own scripts are analyzed.</param>
    public static PolicyDecision Evaluate(PolicyQuestion question, PolicyData data, IReadOnlyDictionary<string, FolderIndex>? folders = null)
    {
        var hits = new List<(RuleEffect Effect, RuleHit Rule)>();
        if (data.DenyAllReason is { } problem)
            return BuildDecision(question.Profile, data, [(RuleEffect.Deny, new RuleHit(UnreadableRule, problem))]);
        var typed = question.AnalyzeCommand(data);
        var facts = FolderScriptRule.Expand(question, typed, data);
        hits.AddRange(MatchRules(data.Rules, question, AddEquivalentCommands(question, facts), data));
        if (!ReferenceEquals(facts, typed))
            hits.Add((RuleEffect.Approval, FolderScriptRule.Approval));
        var targetHits = question.TargetRules?.FindHits(question, facts, data) ?? [];
        hits.AddRange([.. targetHits.Where(own => !hits.Exists(hit => hit.Rule.Reason == own.Rule.Reason))]);
        CheckAllowList(question, facts, data, hits);
        hits.AddRange([.. DeniedHostChecker.FindDenials(question, facts, data).Select(hit => (RuleEffect.Deny, hit)).Except(hits)]);
        if (!question.Network.IsEmpty
            && SandboxProfile.FindByName(EnvironmentProfileCatalog.GetRules(question.Profile).Name) is { AllowsNetwork: false } profile)
            hits.Add((RuleEffect.Deny, new RuleHit(NoNetworkRule,
                $"{profile.Name} does not allow network access for steps on the worker. Use prod-standard, or run the step on an inventory host.")));
        if (question.FolderDigest is { } digest && folders?.GetValueOrDefault(digest) is { } folder)
            hits.AddRange([.. FolderScriptRule.FindRestrictions(question, folder, data).Where(own => !hits.Exists(hit => IsSameRule(hit, own)))]);
        if (question.BlastRadius == BlastRadius.High)
            hits.Add((RuleEffect.TwoKeys, new RuleHit(HighBlastRule, "A step with a high blast radius needs two approvals.")));
        if (hits.Exists(hit => hit.Effect == RuleEffect.TwoKeys) && facts.Commands.Any(ContainerRules.DeletesVolumes))
            hits.Add((RuleEffect.TwoKeys, ContainerRules.VolumeDeletion));
        if (question.Destructive)
            hits.Add((RuleEffect.TwoKeys, new RuleHit(DeclaredDestructiveRule, "A destructive step needs two approvals.")));
        var hasUnknownProgram = hits.Exists(h => h.Rule.Id == UnknownProgramRule.RuleId);
        if (hasUnknownProgram && UnknownProgramRule.FindEmbeddedCode(question, facts, data) is { } embeddedCode && !hits.Contains(embeddedCode))
            hits.Add(embeddedCode);
        if (hasUnknownProgram && EmptyRollbackRule.FindHit(question, data) is { } emptyRollback)
            hits.Add((RuleEffect.TwoKeys, emptyRollback));
        if (question.LacksMandatoryRollback)
            hits.Add(DecideOnIrreversibleStep(data.GetApprovalSettings(question.Profile), hasUnknownProgram, question));
        if (RootLoginRule.FindHit(question, data) is { } rootRead)
            hits.Add((RuleEffect.Approval, rootRead));
        if (SensitiveReadRule.FindHit(question, facts, data) is { } sensitiveRead)
            hits.Add((RuleEffect.Approval, sensitiveRead));
        if (question.Database is { IsDump: true })
            hits.Add((RuleEffect.Approval, FileCopyRule.Dump));
        else if (question.Copy is { Upload: null })
            hits.Add((RuleEffect.Approval, FileCopyRule.Download));
        if (RowPreviewRule.FindUnknownFunction(question) is { } unknownFunction)
            hits.Add((RuleEffect.Approval, unknownFunction));
        KubeApprovalRules.Apply(hits, question, data);
        return BuildDecision(question.Profile, data, hits);
    }

    private static bool IsSameRule((RuleEffect Effect, RuleHit Rule) first, (RuleEffect Effect, RuleHit Rule) second) =>
        first.Effect == second.Effect && first.Rule.Id == second.Rule.Id;

    internal static IEnumerable<(RuleEffect Effect, RuleHit Rule)> MatchRules(
        IEnumerable<CommandRule> rules, PolicyQuestion question, CommandAnalysisResult facts, PolicyData data)
    {
        var targetRules = question.TargetRules;
        foreach (var rule in rules)
        {
            if (targetRules?.IsWaived(rule, facts) == true)
                continue;
            if (!IsWaived(rule, question, data) && CommandRuleMatcher.FindMatch(rule, question, facts) is { } match)
                yield return (rule.Effect, new(rule.Id, FormatRuleReason(rule, match, data) + CommandRuleMatcher.ExplainMatch(rule, facts)));
            else if (FileCopyRule.FindWriteMatch(rule, question) is { } write)
                yield return (rule.Effect, new(rule.Id, FormatRuleReason(rule, write, data)));
        }
    }

    private static CommandAnalysisResult AddEquivalentCommands(PolicyQuestion question, CommandAnalysisResult facts)
    {
        if (question.EquivalentScript is not { } script)
            return facts;
        var equivalents = (question with { Command = script }).AnalyzeCommand().Commands.Where(command => command.Origin == CommandOrigin.Script);
        return new([.. facts.Commands, .. equivalents], facts.Opaque, facts.Functions);
    }

    private static (RuleEffect, RuleHit) DecideOnIrreversibleStep(PolicySettings settings, bool hasUnknownProgram, PolicyQuestion question) =>
        !settings.CanApproveIrreversibleAlone
            ? (RuleEffect.TwoKeys, new RuleHit(IrreversibleRule, "An irreversible step needs two approvals in a profile that requires rollbacks."))
        : hasUnknownProgram && !settings.CanApproveUnknownChangesAlone
            ? (RuleEffect.TwoKeys, new RuleHit(IrreversibleRule, "An irreversible step needs two approvals if Cavra does not know its program."))
        : (RuleEffect.Approval, new RuleHit(IrreversibleApprovalRule, DescribeMissingRollback(question)));

    private static string DescribeMissingRollback(PolicyQuestion question) => question switch
    {
        { OffersUndo: true } => "A failure does not roll the step back, but its requester can ask for an undo.",
        { IsUndoOptional: true } => "The step's undo depends on what its host can save.",
        _ => "The step cannot be rolled back.",
    };

    private static bool IsWaived(CommandRule rule, PolicyQuestion question, PolicyData data) =>
        RowPreviewRule.IsWaived(rule, question) || KubeApprovalRules.IsWaived(rule, question, data);

    /// <summary>
    /// Formats the reason for a matched rule. A denial also names the rule's file and line so that an administrator can change it.
    /// </summary>
    private static string FormatRuleReason(CommandRule rule, string match, PolicyData data)
    {
        var reason = !rule.OpaqueTypes.IsEmpty ? $"{rule.Reason.TrimEnd('.')}: {match}." : rule.Reason;
        return rule.Effect == RuleEffect.Deny ? $"{reason} See rule {rule.Id} in {data.FormatLocation(rule.Line, rule.IsFromPreset)}." : reason;
    }

    /// <summary>Returns the commands that the profile's allow list does not allow.</summary>
    internal static IEnumerable<AnalyzedCommand> FindUnlistedCommands(PolicyQuestion question, CommandAnalysisResult facts, PolicyData data)
    {
        if (!EnvironmentProfileCatalog.GetRules(question.Profile).AllowListOnly)
            yield break;
        foreach (var command in facts.Commands.Where(c => c.Program != "(write)"))
        {
            var inScript =
                command.Origin == CommandOrigin.Script && (facts.Functions.Contains(command.Path) || data.ShellBuiltins.Contains(command.Path));
            if (inScript || data.AllowList.Any(e => CommandRuleMatcher.IsAllowedByEntry(data, e, question, command)))
                continue;
            // The same name is also used outside a function call, so report that use instead.
            if (command.IsFunction && facts.Commands.Any(c => c.Path == command.Path && !c.IsFunction))
                continue;
            yield return command;
        }
    }

    private static void CheckAllowList(
        PolicyQuestion question, CommandAnalysisResult facts, PolicyData data, List<(RuleEffect Effect, RuleHit Rule)> hits)
    {
        var profile = EnvironmentProfileCatalog.GetRules(question.Profile);
        var reported = new HashSet<string>(StringComparer.Ordinal);
        foreach (var command in FindUnlistedCommands(question, facts, data).Where(c => !UnknownProgramRule.IsEnforcedPreview(question, c, data)))
        {
            var approvable = UnknownProgramRule.FindHits(question, command, data, FormatDeniedCommand(command));
            // A loop has a variant for each of its values, and one example of each outcome is enough.
            if (!reported.Add($"{approvable?.First().Effect} {command.Program}") && command.IsVariant)
                continue;
            if (approvable is not null)
            {
                var isKnown = question.TargetRules?.IsKnownProgram(command, data) == true;
                hits.AddRange([.. approvable.Where(found => !isKnown || found.Rule.Id != UnknownProgramRule.RuleId).Except(hits)]);
                continue;
            }

            var advice = ComputedArgumentExplainer.Explain(command, question, facts, data) ?? SuggestHowToAllow(data, question, command);
            var hit = (RuleEffect.Deny,
                new RuleHit(AllowListRule,
                    $"{FormatDeniedCommand(command)} is not on the allow-list of {profile.Name}. {advice}"));
            if (!hits.Contains(hit))
                hits.Add(hit);
        }
    }

    private static string SuggestHowToAllow(PolicyData data, PolicyQuestion question, AnalyzedCommand command)
    {
        if (command.BecomeUser is null && BecomeInvocation.IsSudoOrDoas(command.Program))
            return question.IsOnHosts
                ? "Policy does not recognize these sudo or doas options. Set become: USER on the step instead."
                : "Steps on the worker run as unprivileged users. For a step on inventory hosts, set become: root.";
        if (!CommandRuleMatcher.IsTrustedProgramPath(data, command.Path))
            return "Its folder is not one of the policy's `trusted_folders`. To allow it, add an `allow` entry with its path and `arguments`, "
                + "which `cavra policy suggest` writes for you.";
        var entries = data.AllowList
            .Where(e => e.Programs.Contains(command.Program) && (!e.IsForAllReads || ReadOnlyCommandCatalog.ContainsProgram(command.Program)))
            .ToList();
        if (entries is not [var entry, ..])
            return $"To allow it, add it to `allow` in {data.Source} (line {data.AllowListLine}).";
        if (entry.Tool is not null && !command.AppearsReadOnly)
            return $"The read-only subcommands and options of {command.Program} are listed under `tools` in {data.Source} (line {entry.Line}). "
                + "If this command is read-only, add it to `tools`. If it makes changes, add it to `allow`.";
        if (command.AppearsReadOnly && entry.IsReadOnly && question.Credentials.HasUndeclaredKubeconfig(command.Program, command.Arguments))
            return $"The kubeconfig must be one of the step's credentials: list it under `credentials` and pass {ConnectorLaunch.CredentialsDirectory}/ID.";
        if (DenialCauseFinder.FindUndeclaredDestination(command, question, data) is { } destination)
            return $"The command can only connect to hosts that are listed in the step. Add {destination} to the step's `network`.";
        if (entry.IsFromPreset)
            return $"The {data.Preset} preset does not allow this use of {command.Program}. To allow it, add it to `allow` in {data.Source} (line {data.AllowListLine}).";
        if (data.AllowList.FirstOrDefault(e => !e.WritableFiles.IsEmpty && !e.IsFromPreset && e.Programs.Contains(command.Program))
            is { } writeEntry)
            return $"The files that this command is allowed to write are listed in {data.Source} (line {writeEntry.Line}). "
                + "Each file that it writes must be listed there, and be named by its absolute path.";
        if (SuggestAllowListEntry(data, question, command) is { } line)
            return $"The allowed uses of {command.Program} are listed in {data.Source} (line {entry.Line}). To allow this command, add `{line}` to "
                + "`allow` in that file. That allows every use of the subcommand; `cavra policy suggest` proposes a narrower entry.";
        if (entries.All(e => !e.Profiles.IsEmpty && !e.Profiles.Contains(question.Profile)))
            return SuggestOtherProfiles(data, question.Profile, entry);
        var readOnlyNote = !entry.IsReadOnly ? ""
            : ReadOnlyCommandCatalog.ContainsProgram(command.Program) ? "; that entry allows read-only use only"
            : "; that entry allows read-only use only, but Cavra cannot tell which options of this program are read-only. Add an entry that does not set `reads`";
        return $"The allowed uses of {command.Program} are listed in {data.Source} (line {entry.Line}){readOnlyNote}.";
    }

    /// <summary>Suggests a fix when a program is allowed only in other profiles.</summary>
    private static string SuggestOtherProfiles(PolicyData data, EnvironmentProfile profile, AllowListEntry entry)
    {
        var (currentProfile, otherProfiles) = (EnvironmentProfileCatalog.GetRules(profile).Name,
            string.Join(" and ", entry.Profiles.Select(p => EnvironmentProfileCatalog.GetRules(p).Name)));
        return entry.StepShell
            ? $"{currentProfile} does not allow scripts. Write the command as a list of arguments, or use {otherProfiles}."
            : $"The command is allowed in {otherProfiles}. Switch profiles, or add {currentProfile} to the entry's `profiles` in {data.Source} (line {entry.Line}).";
    }

    /// <summary>Returns the narrowest allow list entry that would allow the subcommand, as a line of YAML, or null if no entry would.</summary>
    private static string? SuggestAllowListEntry(PolicyData data, PolicyQuestion question, AnalyzedCommand command)
    {
        if (command.Subcommand.Verb is not { Dynamic: false } verb || !Subcommand.IsValidSubcommandName(verb.Text)
            || !(Subcommand.SupportsProgram(command.Program)
                || data.AllowList.Any(e => !e.Subcommands.IsEmpty && e.Programs.Contains(command.Program))))
            return null;
        var entry = new AllowListEntry([command.Program], [verb.Text], StepShell: false, [question.Profile]);
        return CommandRuleMatcher.IsAllowedIgnoringHosts(data, entry, question, command)
            ? $"- {{programs: [{command.Program}], subcommands: [{verb.Text}], profiles: [{EnvironmentProfileCatalog.GetRules(question.Profile).Name}]}}"
            : null;
    }

    /// <summary>Formats the part of a command that was denied: the HTTP request, the subcommand, or the option that is not read-only.</summary>
    private static string FormatDeniedCommand(AnalyzedCommand command)
    {
        if (command is { Program: "curl", Subcommand: { Verb: { Dynamic: false } method, Operands: [var host, ..] } })
            return $"A {method.Text} request to {host.Text}";
        IEnumerable<string> words = command.Arguments.TakeWhile(a => !a.Dynamic).Take(2).Select(a => a.Text);
        if (Subcommand.SupportsProgram(command.Program) && command.Subcommand.Verb is { Dynamic: false } verb)
            words = [verb.Text, .. command.Subcommand.Operands.Where(o => !o.Dynamic).Take(1).Select(o => o.Text)];
        else if (Subcommand.SupportsProgram(command.Program))
            // The action is given by an option that may follow the connection options, so show all arguments.
            words = command.Arguments.Where(a => !a.Dynamic).Select(a => a.Text);
        var text = new string([.. string.Join(' ', words.Prepend(command.Path)).Select(c => char.IsControl(c) ? '?' : c)]);
        text = text.Length > 60 ? text[..60] + "..." : text;
        if (command.BecomeUser is { } account && !BecomeInvocation.IsSudoOrDoas(command.Program))
            text += $" as {account}";
        return ReadOnlyCommandCatalog.FindUnknownOption(command.Program, command.Arguments) is { } option && !words.Contains(option)
            ? $"{text} with {option}"
            : text;
    }

    private static string FormatAllowedReason(ProfileRules profile) =>
        profile.AllowListOnly
            ? $"Allowed: every command is on the allow-list of {profile.Name}."
            : $"Allowed: no deny rule in {profile.Name} matched.";

    private static PolicyDecision BuildDecision(EnvironmentProfile profile, PolicyData data, List<(RuleEffect Effect, RuleHit Rule)> hits)
    {
        var ordered = hits.OrderBy(h => h.Effect).ToList();
        var verdict = ordered.Count == 0 ? Verdict.Allow : ordered[0].Effect == RuleEffect.Deny ? Verdict.Deny : Verdict.RequireApproval;
        var rules = verdict == Verdict.Allow
            ? [new RuleHit(InScopeRule, FormatAllowedReason(EnvironmentProfileCatalog.GetRules(profile)))]
            : ordered.Select(h => h.Rule).ToImmutableArray();
        return new PolicyDecision
        {
            Verdict = verdict,
            Rules = rules,
            Reason = rules[0].Reason,
            Revision = data.DecisionRevision,
            TwoKey = verdict != Verdict.Deny && ordered.Any(h => h.Effect == RuleEffect.TwoKeys),
        };
    }
}
