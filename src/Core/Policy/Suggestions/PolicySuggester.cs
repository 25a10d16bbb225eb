using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Suggestions;

/// <summary>The entries that a policy lacks for a plan.</summary>
/// <param name="Addition">The new entries, in YAML. Empty if the plan needs none.</param>
/// <param name="Policy">The policy with the entries added, or null if there are none.</param>
/// <param name="Denials">The denials that remain with the new entries, for example because a rule causes them.</param>
public sealed record PolicySuggestion(string Addition, PolicyData? Policy, ImmutableArray<string> Denials)
{
    /// <summary>Everything that the entries allow besides the plan's own commands.</summary>
    public ImmutableArray<string> AlsoAllows { get; init; } = [];

    /// <summary>Describes each entry that could not be limited to the plan's operation.</summary>
    public ImmutableArray<string> OpenEntries { get; init; } = [];
}

/// <summary>Finds the narrowest <c>allow</c> and <c>tools</c> entries under which a plan's commands are allowed. Never weakens a rule.</summary>
public static class PolicySuggester
{
    // Plans use these in place of the outputs and the shell variables of earlier steps.
    private static readonly string[] PlaceholderPrefixes = ["steps.", "/value-from-step-", "value-from-step-"];

    /// <param name="readOnlyCommands">The commands that the user declares read-only, each as its first words, such as <c>ceph status</c>.</param>
    public static PolicySuggestion Suggest(SessionPlan plan, PolicyData active, IReadOnlyList<string> readOnlyCommands)
    {
        var profile = plan.EnvironmentProfile;
        var questions = plan.Steps.Where(step => step is { Omitted: null, Ask: null }).SelectMany(step => ListQuestions(step, profile)).ToList();
        var commands = questions.SelectMany(q => q.Question.AnalyzeCommand(active).Commands).ToList();
        var reads = commands.Where(c => !c.AppearsReadOnly && CommandRuleMatcher.IsTrustedProgramPath(active, c.Path))
            .Where(c => readOnlyCommands.Any(prefix => StartsWithWords(c, prefix)))
            .Select(c => (c.Program, Pattern: CreatePattern(c))).Where(t => t.Pattern is not null).Select(t => (t.Program, Pattern: t.Pattern!))
            .Distinct().ToList();
        var tools = reads.GroupBy(t => t.Program, t => t.Pattern).Select(group => PolicyTextEditor.FormatTool(group.Key, group, profile)).ToList();
        var withTools = PolicyTextEditor.AddEntries(active, "tools", tools);
        var allowed = MergeEntries(questions.Select(q => q.Question).SelectMany(question =>
                PolicyEvaluator.FindUnlistedCommands(question, question.AnalyzeCommand(withTools), withTools)
                    .Select(command => CreateEntry(command, question, withTools)).OfType<AllowListEntry>())).ToList();
        var entries = allowed.ConvertAll(PolicyTextEditor.FormatAllowEntry);
        var suggested = PolicyTextEditor.AddEntries(withTools, "allow", entries);
        var denials = questions.Select(q => (q.Subject, Decision: PolicyEvaluator.Evaluate(q.Question, suggested)))
            .Where(q => q.Decision.Verdict == Verdict.Deny).Select(q => $"{q.Subject} is denied: {q.Decision.Reason}")
            .Concat(FindOtherDenials(plan, active))
            .Concat(readOnlyCommands.Where(prefix => !commands.Exists(c => StartsWithWords(c, prefix)))
                .Select(prefix => $"No command in the runbook starts with '{prefix}'."));
        var addition = (withTools == active ? "" : PolicyTextEditor.FormatSection("tools", tools))
            + (suggested == withTools ? "" : PolicyTextEditor.FormatSection("allow", entries));
        allowed = suggested == withTools ? [] : allowed;
        return suggested == active ? new(addition, null, [.. denials]) : new(addition, suggested, [.. denials])
        {
            AlsoAllows = [.. SuggestionScopeDescriber.ListOtherUses(allowed, withTools == active ? [] : reads, profile)],
            OpenEntries = [.. SuggestionScopeDescriber.ListOpenEntries(allowed)],
        };
    }

    /// <summary>Returns the numbers of the given steps that make changes under a policy, and therefore still need a rollback.</summary>
    public static IEnumerable<int> FindMutatingSteps(SessionPlan plan, IEnumerable<int> stepNumbers, PolicyData policy) =>
        stepNumbers.Where(number => !ReadOnlyStepAnalyzer.IsRollbackUnnecessary(
            DeferredReadChecker.AssumeRead(plan.Steps[number - 1], plan.EnvironmentProfile, policy), plan.EnvironmentProfile, policy));

    /// <summary>Returns the denials that come from requirements or an external policy engine rather than from the commands.</summary>
    private static IEnumerable<string> FindOtherDenials(SessionPlan plan, PolicyData active) =>
        plan.Steps.Where(step => step is { Omitted: null, Decision.Verdict: Verdict.Deny }
                && PolicyEvaluator.Evaluate(PolicyQuestion.ForStep(step, plan.EnvironmentProfile), active).Verdict != Verdict.Deny)
            .Select(step => $"Step {step.Number} ({step.Name}) is denied: {step.Decision.Reason}");

    private static IEnumerable<(string Subject, PolicyQuestion Question)> ListQuestions(PlannedStep step, EnvironmentProfile profile)
    {
        yield return ($"Step {step.Number} ({step.Name})", PolicyQuestion.ForStep(step, profile));
        if (PolicyQuestion.ForRollback(step, profile) is { } rollback)
            yield return ($"The rollback of step {step.Number} ({step.Name})", rollback);
    }

    private static bool StartsWithWords(AnalyzedCommand command, string prefix)
    {
        var words = prefix.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return words.Length > 0 && command.Arguments.Select(a => a.Text).Prepend(command.Program).Take(words.Length).SequenceEqual(words);
    }

    /// <summary>Returns the <c>reads</c> pattern for exactly this command, with a wildcard for each value that is not known yet.</summary>
    private static string? CreatePattern(AnalyzedCommand command)
    {
        var words = command.Arguments.Select(a => a.Dynamic || IsPlaceholder(a.Text) ? DeclaredTool.AnyOperand : a.Text).ToArray();
        var hasSpecialWord = command.Arguments
            .Any(a => a.Text is DeclaredTool.AnyOperand or DeclaredTool.AnyOperands || a.Text.Any(char.IsWhiteSpace));
        return !hasSpecialWord && DeclaredTool.CanDeclare(command.Program)
            && new DeclaredTool(command.Program, [words], []).MatchesArguments(command.Arguments)
            ? string.Join(' ', words)
            : null;
    }

    private static bool IsPlaceholder(string text) => FindPlaceholder(text) >= 0;

    private static int FindPlaceholder(string text) =>
        PlaceholderPrefixes.Select(prefix => text.IndexOf(prefix, StringComparison.Ordinal)).Where(index => index >= 0).DefaultIfEmpty(-1).Min();

    /// <summary>Returns the pattern for exactly this argument, with a wildcard from where its value is not known yet.</summary>
    private static string CreateArgumentPattern(ShellWord word)
    {
        if (ArgumentPatternMatcher.IsFixedText(word) && !IsPlaceholder(word.Text) && !(word.Dynamic && word.Text.EndsWith('*')))
            return word.Text;
        var start = ArgumentPatternMatcher.GetKnownStart(word);
        var placeholder = FindPlaceholder(start);
        return (placeholder < 0 ? start : start[..placeholder])
            + (word.Splits ? ArgumentPatternMatcher.AnyExpansion : ArgumentPatternMatcher.AnyText);
    }

    /// <summary>Returns the most restrictive entry that allows the command, or null if no entry should.</summary>
    private static AllowListEntry? CreateEntry(AnalyzedCommand command, PolicyQuestion question, PolicyData data)
    {
        // Policy cannot see what sudo runs if it does not understand the options.
        if (command.BecomeUser is null && BecomeInvocation.IsSudoOrDoas(command.Program))
            return null;
        // A file outside the trusted folders is allowed by its path. Its name says nothing about what it does.
        var isOwnFile = !CommandRuleMatcher.IsTrustedProgramPath(data, command.Path);
        if (isOwnFile && (IsPlaceholder(command.Path) || command.Path.AsSpan().ContainsAny("*?$")))
            return null;
        var entry = new AllowListEntry(
            [isOwnFile ? command.Path : command.Program], [], command.Origin == CommandOrigin.StepShell, [question.Profile])
        {
            IsReadOnly = command.AppearsReadOnly && !isOwnFile,
            Accounts = command.BecomeUser is { } account ? [account] : [],
        };
        if (!entry.StepShell)
            entry = entry with { Arguments = [[.. command.Arguments.Select(CreateArgumentPattern)]] };
        else if (command.Writes.Count > 0 && !command.Writes.Any(file => IsPlaceholder(file) || file.EndsWith('*')))
            entry = entry with { WritableFiles = [.. command.Writes] };
        else if (command.Subcommand.Verb is { Dynamic: false } verb && Subcommand.IsValidSubcommandName(verb.Text))
            entry = entry with { Subcommands = [verb.Text] };
        // A command that only lacks a destination in the step's `network` field needs no new entry.
        return CommandRuleMatcher.IsAllowedIgnoringHosts(data, entry, question, command)
            && !data.AllowList.Any(existing => CommandRuleMatcher.IsAllowedIgnoringHosts(data, existing, question, command)) ? entry : null;
    }

    /// <summary>Merges entries that differ only in their arguments, subcommands or files.</summary>
    private static IEnumerable<AllowListEntry> MergeEntries(IEnumerable<AllowListEntry> entries) =>
        entries.GroupBy(e => (e.Programs[0], e.IsReadOnly, e.StepShell, e.Accounts.FirstOrDefault(), e.Subcommands.IsEmpty, e.WritableFiles.IsEmpty))
            .Select(group => group.First() with
            {
                Arguments = RemoveCoveredPatterns([.. group.SelectMany(e => e.Arguments).DistinctBy(patterns => string.Join('\0', patterns))]),
                Subcommands = [.. group.SelectMany(e => e.Subcommands).Distinct(StringComparer.Ordinal)],
                WritableFiles = [.. group.SelectMany(e => e.WritableFiles).Distinct(StringComparer.Ordinal)],
            });

    /// <summary>Removes the literal argument lists that a list with wildcards already matches.</summary>
    private static ImmutableArray<ImmutableArray<string>> RemoveCoveredPatterns(List<ImmutableArray<string>> lists)
    {
        var open = lists.FindAll(patterns => patterns.Any(pattern => ArgumentPatternMatcher.GetPrefix(pattern) is not null));
        return [.. lists.Where(patterns => open.Contains(patterns)
            || !open.Exists(other => ArgumentPatternMatcher.Matches(other, [.. patterns.Select(text => new ShellWord(text))])))];
    }
}
