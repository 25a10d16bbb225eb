using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Policy.Sandbox;
using Cavra.Actors.Runbooks.StepConnectors;
using Cavra.Actors.Sessions;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Rules;

/// <summary>What is asked of policy: one command in one profile.</summary>
public sealed record PolicyQuestion
{
    /// <summary>The profile.</summary>
    public required EnvironmentProfile Profile { get; init; }

    /// <summary>What would run, inputs in place.</summary>
    public required StepCommand Command { get; init; }

    /// <summary>Whether it runs on hosts of the inventory; sudo and doas mean another account there, and nothing on the worker.</summary>
    public bool IsOnHosts { get; init; }

    /// <summary>The account that the step becomes on its hosts; null for the one that logs in.</summary>
    public string? As { get; init; }

    /// <summary>The programs by which its hosts do that.</summary>
    public ImmutableArray<string> BecomeBy { get; init; } = ["sudo"];

    /// <summary>The step's blast radius.</summary>
    public BlastRadius BlastRadius { get; init; }

    /// <summary>The author says that it destroys something.</summary>
    public bool Destructive { get; init; }

    /// <summary>It cannot be undone although the profile wants every step to be undoable.</summary>
    public bool WithoutWayBack { get; init; }

    /// <summary>Egress it asks for, <c>host:port</c>.</summary>
    public ImmutableArray<string> Network { get; init; } = [];

    /// <summary>What the step says that it acts on.</summary>
    public ImmutableArray<string> Targets { get; init; } = [];

    /// <summary>The credentials that the step declares.</summary>
    internal DeclaredCredentials Credentials { get; init; } = DeclaredCredentials.None;

    /// <summary>Finds every program that the command may start.</summary>
    internal CommandFacts AnalyzeCommand() => CommandAnalyzer.Analyze(Command, IsOnHosts, As, BecomeBy);

    /// <summary>The question that a planned step asks; the worker asks it again before it executes.</summary>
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

    /// <summary>The question that a step's rollback asks, or null without one.</summary>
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

    /// <summary>The question for the preview that runs again right before a step, or null without one.</summary>
    public static PolicyQuestion? OfPreview(PlannedStep step, EnvironmentProfile profile) => step.Preview is null ? null
        : Of(PreviewCall.Of(step), profile) with { BlastRadius = BlastRadius.Low, Destructive = false, WithoutWayBack = false };

    private static ImmutableArray<string> NetworkOf(PlannedStep step) => step.Network.AddRange(StepConnectorTable.Of(step).NetworkOf(step.Hosts));

    /// <summary>Whether something of it runs as another account than the one that logs in.</summary>
    public bool IsAsAnother => As is not null || FindSudoAccounts().Any();

    /// <summary>Finds the accounts that sudo or doas in the command's own text switch to on its hosts.</summary>
    internal IEnumerable<string> FindSudoAccounts() =>
        IsOnHosts ? CommandAnalyzer.Analyze(Command, isOnHosts: true).Commands.Select(c => c.As).OfType<string>() : [];

    private static ImmutableArray<string> ProgramsOf(PlannedStep step) =>
        step.Hosts.IsDefaultOrEmpty ? ["sudo"] : [.. step.Hosts.Select(h => h.BecomeMethod).Distinct().Order().Select(m => m.WireName())];
}

/// <summary>
/// The built-in evaluator: the same answer for preview, enforcement and the worker. A pure function of question and data;
/// whatever it cannot read it does not simply allow.
/// </summary>
public static class PolicyEvaluator
{
    /// <summary>Rule: two approvals for high blast radius.</summary>
    public const string HighBlastRule = "two-key.high-blast";

    /// <summary>Rule: two approvals because the runbook says that the step destroys something.</summary>
    public const string DeclaredDestructiveRule = "two-key.declared-destructive";

    /// <summary>Rule: two approvals because there is no way back where one is mandatory.</summary>
    public const string NoWayBackRule = "two-key.irreversible";

    /// <summary>Rule: the program is not on the allow-list.</summary>
    public const string AllowListRule = "scope.allow-list";

    /// <summary>Rule: the profile's sandbox has no network.</summary>
    public const string NoNetworkRule = "network.none";

    /// <summary>Rule: everything it starts is within scope.</summary>
    public const string InScopeRule = "scope.allowed";

    /// <summary>Rule: the accepted policy cannot be read.</summary>
    public const string UnreadableRule = "policy.unreadable";

    /// <summary>Judges one command.</summary>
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
            hits.Add((RuleEffect.Deny, new RuleHit("network.denied-host", $"No step may reach {target}.")));
        if (!question.Network.IsEmpty && SandboxProfile.Find(EnvironmentProfiles.Of(question.Profile).Name) is { AllowsNetwork: false } profile)
            hits.Add((RuleEffect.Deny, new RuleHit(NoNetworkRule,
                $"{profile.Name} gives no step on the worker the network: run it under prod-standard, or on a host of the inventory.")));
        if (question.BlastRadius == BlastRadius.High)
            hits.Add((RuleEffect.TwoKeys, new RuleHit(HighBlastRule, "A step of high blast radius needs two approvals.")));
        if (question.Destructive)
            hits.Add((RuleEffect.TwoKeys, new RuleHit(DeclaredDestructiveRule, "The step destroys something; that needs two approvals.")));
        if (question.WithoutWayBack)
            hits.Add(
                (RuleEffect.TwoKeys, new RuleHit(NoWayBackRule, "The step cannot be undone; where a rollback is mandatory that needs two approvals."))
            );
        return Decide(question.Profile, data, hits);
    }

    /// <summary>A denial also names the file and line of its rule, which an administrator can change.</summary>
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
            // Another use of the same name is not a function call, and is reported instead.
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
                ? "Its options are not known here: write become: ACCOUNT at the step instead."
                : "On the worker's machine steps are ordinary users; on hosts of the inventory a step may say become: root.";
        if (data.Allow.FirstOrDefault(e => e.Programs.Contains(command.Program)) is not { } entry)
            return $"To allow it, add it to `allow` in {data.Source} (line {data.AllowLine}).";
        if (command.Reads && entry.Reads && question.Credentials.HasUndeclaredKubeconfig(command.Program, command.Arguments))
            return $"Its kubeconfig must be a credential of the step: list it under `credentials` and pass {ConnectorLaunch.Credentials}/ID.";
        var missing = command.Hosts.Where(h => !question.Network.Contains(h, StringComparer.OrdinalIgnoreCase)).ToList();
        if (missing.Count > 0 && data.Allow.Any(e => RuleMatching.AllowsBesideHosts(data, e, question, command)))
            return $"It may ask only hosts that the step lists: add {missing[0]} to the step's `network`.";
        if (data.Allow.FirstOrDefault(e => !e.Writes.IsEmpty && e.Programs.Contains(command.Program)) is { } writer)
            return $"Which files it may write here is listed in {data.Source} (line {writer.Line}), and it must name them by their whole paths.";
        if (LineFor(data, question, command) is { } line)
            return $"What {command.Program} may do is listed in {data.Source} (line {entry.Line}). To allow this, add `{line}` to `allow` there.";
        if (data.Allow.Where(e => e.Programs.Contains(command.Program)).All(e => !e.Profiles.IsEmpty && !e.Profiles.Contains(question.Profile)))
            return Elsewhere(data, question.Profile, entry);
        var only = !entry.Reads ? ""
            : ReadingCommands.Knows(command.Program) ? "; there it may only read"
            : "; there it may only read, and which of its options do is not known: give it an entry without reads";
        return $"What {command.Program} may do is listed in {data.Source} (line {entry.Line}){only}.";
    }

    /// <summary>What leads on where other profiles alone allow a program.</summary>
    private static string Elsewhere(PolicyData data, EnvironmentProfile profile, AllowEntry entry)
    {
        var (own, others) = (EnvironmentProfiles.Of(profile).Name, string.Join(" and ", entry.Profiles.Select(p => EnvironmentProfiles.Of(p).Name)));
        return entry.StepShell
            ? $"{own} runs no scripts: write the command as a list of words, or run it under {others}."
            : $"{others} allow it: use one of them, or add {own} to its `profiles` in {data.Source} (line {entry.Line}).";
    }

    /// <summary>The narrowest entry that would allow a subcommand, as a line of the file; null where none would.</summary>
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

    /// <summary>The command as far as it shows what was refused: a request, the subcommand, or the option that does more than read.</summary>
    private static string Shown(FoundCommand command)
    {
        if (command is { Program: "curl", Subcommand: { Verb: { Dynamic: false } method, Operands: [var host, ..] } })
            return $"A {method.Text} request to {host.Text}";
        IEnumerable<string> words = command.Arguments.Where(a => !a.Dynamic).Take(2).Select(a => a.Text);
        if (Subcommand.Knows(command.Program) && command.Subcommand.Verb is { Dynamic: false } verb)
            words = [verb.Text, .. command.Subcommand.Operands.Where(o => !o.Dynamic).Take(1).Select(o => o.Text)];
        else if (Subcommand.Knows(command.Program))
            // What it does stands in an option, behind those that say where.
            words = command.Arguments.Where(a => !a.Dynamic).Select(a => a.Text);
        var text = new string([.. string.Join(' ', words.Prepend(command.Path)).Select(c => char.IsControl(c) ? '?' : c)]);
        text = text.Length > 60 ? text[..60] + "..." : text;
        if (command.As is { } account && !BecomeWords.IsBecome(command.Program))
            text += $" as {account}";
        return ReadingCommands.Unknown(command.Program, command.Arguments) is { } option && !words.Contains(option) ? $"{text} with {option}" : text;
    }

    private static string InScope(ProfileRules rules) =>
        rules.AllowListOnly ? $"Everything it starts is on the allow-list of {rules.Name}." : $"No rule of {rules.Name} stands against it.";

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
