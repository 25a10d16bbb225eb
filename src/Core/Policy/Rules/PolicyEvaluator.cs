using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Rules;

/// <summary>The input to policy evaluation: one command in one profile.</summary>
public sealed record PolicyQuestion
{
    public required EnvironmentProfile Profile { get; init; }

    /// <summary>The command to run, with inputs substituted.</summary>
    public required StepCommand Command { get; init; }

    /// <summary>Whether the command runs on inventory hosts. sudo and doas switch users there, but have no effect on the worker.</summary>
    public bool IsOnHosts { get; init; }

    /// <summary>The user that the step switches to on its hosts, or null for the login user.</summary>
    public string? As { get; init; }

    /// <summary>The programs, such as sudo or doas, that the hosts use to switch users.</summary>
    public ImmutableArray<string> BecomeBy { get; init; } = ["sudo"];

    public BlastRadius BlastRadius { get; init; }

    /// <summary>Whether the author marked the step as destructive.</summary>
    public bool Destructive { get; init; }

    /// <summary>Whether the step is irreversible in a profile that requires rollbacks.</summary>
    public bool WithoutWayBack { get; init; }

    /// <summary>The requested egress destinations, as <c>host:port</c>.</summary>
    public ImmutableArray<string> Network { get; init; } = [];

    /// <summary>The targets that the step declares.</summary>
    public ImmutableArray<string> Targets { get; init; } = [];

    internal DeclaredCredentials Credentials { get; init; } = DeclaredCredentials.None;

    /// <summary>Finds every program that the command may start.</summary>
    internal CommandFacts AnalyzeCommand() => CommandAnalyzer.Analyze(Command, IsOnHosts, As, BecomeBy);

    /// <summary>Creates the policy question for a planned step. The worker evaluates it again before running the step.</summary>
    public static PolicyQuestion Of(PlannedStep step, EnvironmentProfile profile) => new()
    {
        Profile = profile,
        Command = StepConnectorTable.Of(step).Judged(step.Command),
        IsOnHosts = StepConnectorTable.Of(step).NeedsHosts,
        As = StepConnectorTable.Of(step).AccountOf(step.Become),
        BecomeBy = ProgramsOf(step),
        Credentials = DeclaredCredentials.Create(step.Credentials, StepConnectorTable.Of(step).NeedsHosts),
        BlastRadius = step.BlastRadius,
        Destructive = step.Destructive,
        WithoutWayBack = step.Irreversible && EnvironmentProfiles.Of(profile).RollbackMandatory,
        Network = NetworkOf(step),
        Targets = step.Targets,
    };

    /// <summary>Creates the policy question for a step's rollback, or returns null if the step has none.</summary>
    public static PolicyQuestion? OfRollback(PlannedStep step, EnvironmentProfile profile) => step.Rollback is null ? null : new()
    {
        Profile = profile,
        Command = StepConnectorTable.Of(step).Judged(step.Rollback.Command),
        IsOnHosts = StepConnectorTable.Of(step).NeedsHosts,
        As = StepConnectorTable.Of(step).AccountOf(step.Rollback?.Become),
        Credentials = DeclaredCredentials.Create(step.Credentials, StepConnectorTable.Of(step).NeedsHosts),
        BecomeBy = ProgramsOf(step),
        Network = NetworkOf(step),
        Targets = step.Targets,
    };

    /// <summary>Creates the policy question for the preview that runs again just before a step, or returns null if the step has none.</summary>
    public static PolicyQuestion? OfPreview(PlannedStep step, EnvironmentProfile profile) => step.Preview is null ? null
        : Of(PreviewCall.Of(step), profile) with { BlastRadius = BlastRadius.Low, Destructive = false, WithoutWayBack = false };

    private static ImmutableArray<string> NetworkOf(PlannedStep step) => step.Network.AddRange(StepConnectorTable.Of(step).NetworkOf(step.Hosts));

    /// <summary>Whether any part of the command runs as a user other than the login user.</summary>
    public bool IsAsAnother => As is not null || FindSudoAccounts().Any();

    /// <summary>Finds the accounts that sudo or doas in the command's own text switch to on its hosts.</summary>
    internal IEnumerable<string> FindSudoAccounts() =>
        IsOnHosts ? CommandAnalyzer.Analyze(Command, isOnHosts: true).Commands.Select(c => c.As).OfType<string>() : [];

    private static ImmutableArray<string> ProgramsOf(PlannedStep step) =>
        step.Hosts.IsDefaultOrEmpty ? ["sudo"] : [.. step.Hosts.Select(h => h.BecomeMethod).Distinct().Order().Select(m => m.WireName())];
}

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
    public const string NoWayBackRule = "two-key.irreversible";

    /// <summary>The ID of the rule that denies programs that are not on the allow list.</summary>
    public const string AllowListRule = "scope.allow-list";

    /// <summary>The ID of the rule that denies network access when the profile's sandbox has none.</summary>
    public const string NoNetworkRule = "network.none";

    /// <summary>The ID of the rule that allows a command when every program that it starts is in scope.</summary>
    public const string InScopeRule = "scope.allowed";

    /// <summary>The ID of the rule that denies everything when the accepted policy cannot be read.</summary>
    public const string UnreadableRule = "policy.unreadable";

    /// <summary>Evaluates one command against the policy.</summary>
    public static PolicyDecision Evaluate(PolicyQuestion question, PolicyData data)
    {
        var hits = new List<(RuleEffect Effect, RuleHit Rule)>();
        if (data.Closed is { } problem)
            return Decide(question.Profile, data, [(RuleEffect.Deny, new RuleHit(UnreadableRule, problem))]);
        var facts = question.AnalyzeCommand();
        foreach (var rule in data.Rules)
        {
            if (RuleMatching.Match(rule, question, facts) is { } found)
                hits.Add((rule.Effect, new RuleHit(rule.Id, Because(rule, found, data))));
        }

        CheckScope(question, facts, data, hits);
        foreach (var target in question.Network.Where(t => data.DeniedHosts.Contains(t[..Math.Max(0, t.LastIndexOf(':'))].Trim('[', ']'))))
            hits.Add((RuleEffect.Deny, new RuleHit("network.denied-host", $"Steps are not allowed to connect to {target}.")));
        if (!question.Network.IsEmpty && SandboxProfile.Find(EnvironmentProfiles.Of(question.Profile).Name) is { AllowsNetwork: false } profile)
            hits.Add((RuleEffect.Deny, new RuleHit(NoNetworkRule,
                $"{profile.Name} does not allow network access for steps on the worker. Use prod-standard, or run the step on an inventory host.")));
        if (question.BlastRadius == BlastRadius.High)
            hits.Add((RuleEffect.TwoKeys, new RuleHit(HighBlastRule, "A step with a high blast radius needs two approvals.")));
        if (question.Destructive)
            hits.Add((RuleEffect.TwoKeys, new RuleHit(DeclaredDestructiveRule, "A destructive step needs two approvals.")));
        if (question.WithoutWayBack)
            hits.Add(
                (RuleEffect.TwoKeys, new RuleHit(NoWayBackRule, "An irreversible step needs two approvals in a profile that requires rollbacks."))
            );
        return Decide(question.Profile, data, hits);
    }

    /// <summary>
    /// Formats the reason for a matched rule. A denial also names the rule's file and line so that an administrator can change it.
    /// </summary>
    private static string Because(CommandRule rule, string found, PolicyData data)
    {
        var reason = !rule.Opaque.IsEmpty ? $"{rule.Reason.TrimEnd('.')}: {found}." : rule.Reason;
        return rule.Effect == RuleEffect.Deny ? $"{reason} This is rule {rule.Id} in {data.Source} (line {rule.Line})." : reason;
    }

    private static void CheckScope(PolicyQuestion question, CommandFacts facts, PolicyData data, List<(RuleEffect Effect, RuleHit Rule)> hits)
    {
        var rules = EnvironmentProfiles.Of(question.Profile);
        if (!rules.AllowListOnly)
            return;
        foreach (var command in facts.Commands.Where(c => c.Program != "(write)"))
        {
            var inScript =
                command.Origin == CommandOrigin.Script && (facts.Functions.Contains(command.Path) || data.ShellBuiltins.Contains(command.Path));
            if (inScript || data.Allow.Any(e => RuleMatching.Allows(data, e, question, command)))
                continue;
            // The same name is also used outside a function call, so report that use instead.
            if (command.IsFunction && facts.Commands.Any(c => c.Path == command.Path && !c.IsFunction))
                continue;
            var hit = (RuleEffect.Deny,
                new RuleHit(AllowListRule, $"{Shown(command)} is not on the allow-list of {rules.Name}. {HowToAllow(data, question, command)}"));
            if (!hits.Contains(hit))
                hits.Add(hit);
        }
    }

    private static string HowToAllow(PolicyData data, PolicyQuestion question, FoundCommand command)
    {
        if (command.As is null && BecomeWords.IsBecome(command.Program))
            return question.IsOnHosts
                ? "Policy does not recognize these options. Set become: USER on the step instead."
                : "Steps on the worker run as unprivileged users. For a step on inventory hosts, set become: root.";
        if (data.Allow.FirstOrDefault(e => e.Programs.Contains(command.Program)) is not { } entry)
            return $"To allow it, add it to `allow` in {data.Source} (line {data.AllowLine}).";
        if (command.Reads && entry.Reads && question.Credentials.HasUndeclaredKubeconfig(command.Program, command.Arguments))
            return $"The kubeconfig must be one of the step's credentials: list it under `credentials` and pass {ConnectorLaunch.Credentials}/ID.";
        var missing = command.Hosts.Where(h => !question.Network.Contains(h, StringComparer.OrdinalIgnoreCase)).ToList();
        if (missing.Count > 0 && data.Allow.Any(e => RuleMatching.AllowsBesideHosts(data, e, question, command)))
            return $"The command can only connect to hosts that the step lists: add {missing[0]} to the step's `network`.";
        if (data.Allow.FirstOrDefault(e => !e.Writes.IsEmpty && e.Programs.Contains(command.Program)) is { } writer)
            return $"The files that it is allowed to write are listed in {data.Source} (line {writer.Line}). The command must use absolute paths.";
        if (LineFor(data, question, command) is { } line)
            return $"The allowed uses of {command.Program} are listed in {data.Source} (line {entry.Line}). To allow this command, add `{line}` to "
                + "`allow` in that file.";
        if (data.Allow.Where(e => e.Programs.Contains(command.Program)).All(e => !e.Profiles.IsEmpty && !e.Profiles.Contains(question.Profile)))
            return Elsewhere(data, question.Profile, entry);
        var only = !entry.Reads ? ""
            : ReadingCommands.Knows(command.Program) ? "; that entry allows read-only use only"
            : "; that entry allows read-only use only, but Cavra cannot tell which options of this program are read-only. Add an entry without reads";
        return $"The allowed uses of {command.Program} are listed in {data.Source} (line {entry.Line}){only}.";
    }

    /// <summary>Suggests a fix when a program is allowed only in other profiles.</summary>
    private static string Elsewhere(PolicyData data, EnvironmentProfile profile, AllowEntry entry)
    {
        var (own, others) = (EnvironmentProfiles.Of(profile).Name, string.Join(" and ", entry.Profiles.Select(p => EnvironmentProfiles.Of(p).Name)));
        return entry.StepShell
            ? $"{own} does not allow scripts. Write the command as a list of arguments, or use {others}."
            : $"It is allowed in {others}. Switch profiles, or add {own} to the entry's `profiles` in {data.Source} (line {entry.Line}).";
    }

    /// <summary>Returns the narrowest allow list entry that would allow the subcommand, as a line of YAML, or null if no entry would.</summary>
    private static string? LineFor(PolicyData data, PolicyQuestion question, FoundCommand command)
    {
        if (command.Subcommand.Verb is not { Dynamic: false } verb || !Subcommand.IsNameOfOne(verb.Text)
            || !(Subcommand.Knows(command.Program) || data.Allow.Any(e => !e.Subcommands.IsEmpty && e.Programs.Contains(command.Program))))
            return null;
        var entry = new AllowEntry([command.Program], [verb.Text], StepShell: false, [question.Profile]);
        return RuleMatching.AllowsBesideHosts(data, entry, question, command)
            ? $"- {{programs: [{command.Program}], subcommands: [{verb.Text}], profiles: [{EnvironmentProfiles.Of(question.Profile).Name}]}}"
            : null;
    }

    /// <summary>Formats the part of a command that was denied: the HTTP request, the subcommand, or the option that is not read-only.</summary>
    private static string Shown(FoundCommand command)
    {
        if (command is { Program: "curl", Subcommand: { Verb: { Dynamic: false } method, Operands: [var host, ..] } })
            return $"A {method.Text} request to {host.Text}";
        IEnumerable<string> words = command.Arguments.Where(a => !a.Dynamic).Take(2).Select(a => a.Text);
        if (Subcommand.Knows(command.Program) && command.Subcommand.Verb is { Dynamic: false } verb)
            words = [verb.Text, .. command.Subcommand.Operands.Where(o => !o.Dynamic).Take(1).Select(o => o.Text)];
        else if (Subcommand.Knows(command.Program))
            // The action is given by an option that may follow the connection options, so show all arguments.
            words = command.Arguments.Where(a => !a.Dynamic).Select(a => a.Text);
        var text = new string([.. string.Join(' ', words.Prepend(command.Path)).Select(c => char.IsControl(c) ? '?' : c)]);
        text = text.Length > 60 ? text[..60] + "..." : text;
        if (command.As is { } account && !BecomeWords.IsBecome(command.Program))
            text += $" as {account}";
        return ReadingCommands.Unknown(command.Program, command.Arguments) is { } option && !words.Contains(option) ? $"{text} with {option}" : text;
    }

    private static string InScope(ProfileRules rules) =>
        rules.AllowListOnly ? $"Allowed: every command is on the allow-list of {rules.Name}." : $"Allowed: no deny rule in {rules.Name} matched.";

    private static PolicyDecision Decide(EnvironmentProfile profile, PolicyData data, List<(RuleEffect Effect, RuleHit Rule)> hits)
    {
        var ordered = hits.OrderBy(h => h.Effect).ToList();
        var verdict = ordered.Count == 0 ? Verdict.Allow : ordered[0].Effect == RuleEffect.Deny ? Verdict.Deny : Verdict.RequireApproval;
        var rules = verdict == Verdict.Allow
            ? [new RuleHit(InScopeRule, InScope(EnvironmentProfiles.Of(profile)))]
            : ordered.Select(h => h.Rule).ToImmutableArray();
        return new PolicyDecision
        {
            Verdict = verdict,
            Rules = rules,
            Reason = rules[0].Reason,
            Revision = data.Revision,
            TwoKey = verdict != Verdict.Deny && ordered.Any(h => h.Effect == RuleEffect.TwoKeys),
        };
    }
}
