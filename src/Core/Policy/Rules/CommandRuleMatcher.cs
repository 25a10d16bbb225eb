using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Proof;
using Cavra.Actors.CommandAnalysis.Reading;

namespace Cavra.Actors.Policy.Rules;

/// <summary>
/// Matches rules and allow list entries against analyzed commands. An argument that could expand to an option at run time is treated as
/// one.
/// </summary>
internal static class CommandRuleMatcher
{
    /// <summary>Returns the matched program or opaque construct for use in the rule's reason, or null if the rule does not match.</summary>
    public static string? FindMatch(CommandRule rule, PolicyQuestion question, CommandAnalysisResult facts)
    {
        var profile = question.Profile;
        if (!rule.Profiles.IsEmpty && !rule.Profiles.Contains(profile))
            return null;
        if (!rule.Targets.IsEmpty && !question.Targets.Any(t => rule.Targets.Any(p => MatchesNamePattern(p, t))))
            return null;
        return FindMatchInFacts(rule, question, facts) ?? FindMatchInFacts(rule, question, facts.Implied);
    }

    /// <summary>Returns a sentence with a leading space if a rule matches only because of what a word could expand to.</summary>
    public static string ExplainMatch(CommandRule rule, CommandAnalysisResult facts)
    {
        if (rule.Options.IsEmpty)
            return ExplainSplitWord(rule, facts);
        var matched = facts.Commands.Where(command => MatchesRule(rule, command)).ToList();
        // A deny rule matches only the options that are written out.
        var literalRule = rule with { Effect = RuleEffect.Deny };
        return matched.Count == 0 || matched.Exists(command => HasOption(literalRule, command))
            ? ""
            : " The command has no such option, but a wildcard or variable could expand to one. To rule that out, put `--` before it.";
    }

    /// <summary>A deny rule matches only the words that are written out.</summary>
    private static bool MatchesAsWritten(CommandRule rule, AnalyzedCommand command) => MatchesRule(rule with { Effect = RuleEffect.Deny }, command);

    private static string ExplainSplitWord(CommandRule rule, CommandAnalysisResult facts)
    {
        if (rule.Arguments.IsEmpty || !rule.Services.IsEmpty)
            return "";
        var matched = facts.Commands.Concat(facts.Implied.Commands).Where(command => MatchesRule(rule, command)).ToList();
        return matched.Count == 0 || matched.Exists(command => MatchesAsWritten(rule, command))
            ? ""
            : $" No call of {matched[0].Program} says so, but an unquoted variable or wildcard could. To rule that out, put it in double quotes.";
    }

    private static string? FindMatchInFacts(CommandRule rule, PolicyQuestion question, CommandAnalysisResult facts)
    {
        if (!rule.OpaqueTypes.IsEmpty)
            return facts.Opaque.FirstOrDefault(o => rule.OpaqueTypes.Contains(o.Kind)) is { Kind: not null } opaque ? opaque.Detail : null;
        // Two approvals guard against destructive changes, which a dry run such as `kubectl delete --dry-run=server` cannot make.
        return facts.Commands.FirstOrDefault(c => MatchesRule(rule, c) && !(rule.Effect == RuleEffect.TwoKeys && question.IsEnforcedRead(c))
            && !(rule.ExceptsReads && IsProvenRead(c)) && !IsOnlySimulated(rule, c))?.Program;
    }

    /// <summary>Returns whether a two-person rule names an action that the command only simulates, as in <c>apt-get -s remove</c>.</summary>
    private static bool IsOnlySimulated(CommandRule rule, AnalyzedCommand command) =>
        rule is { Effect: RuleEffect.TwoKeys, Arguments.IsEmpty: false } && command.Program is "apt" or "apt-get"
        && ReadOnlyCommandCatalog.IsCheck(command) && IsProvenRead(command);

    /// <summary>Returns whether a command is a system program that only reads, whatever the rest of its script does.</summary>
    public static bool IsProvenRead(AnalyzedCommand command) =>
        command.Arguments.All(word => !word.Dynamic) && IsTrustedProgramPath(PolicyData.Default, command.Path)
        && ReadOnlyRuleCatalog.IsReadOnlyCall(command.Program, command.Arguments, hasInput: true, out var inner) && inner.Count == 0;

    /// <summary>Returns whether only the policy's <c>tools</c> section makes the command a read. That section has its own profiles.</summary>
    public static bool IsOnlyDeclaredRead(PolicyData data, AnalyzedCommand command) =>
        DeclaredTool.IsDeclaredRead(data.Tools, command.Program, command.Arguments)
        && !ReadOnlyCommandCatalog.AppearsReadOnly(command.Program, command.Arguments, out _);

    public static bool IsAllowedByEntry(PolicyData data, AllowListEntry entry, PolicyQuestion question, AnalyzedCommand command) =>
        IsAllowedIgnoringHosts(data, entry, question, command)
        && (question.IsOnHosts || command.IsInPod || (!entry.IsReadOnly && entry.Subcommands.IsEmpty && entry.Arguments.IsEmpty)
            || command.Hosts.All(h => question.Network.Contains(h, StringComparer.OrdinalIgnoreCase)));

    /// <summary>Returns whether the entry would allow the command if the step listed the hosts that the command connects to.</summary>
    public static bool IsAllowedIgnoringHosts(PolicyData data, AllowListEntry entry, PolicyQuestion question, AnalyzedCommand command) =>
        (entry.Profiles.IsEmpty || entry.Profiles.Contains(question.Profile))
        && (NamesProgram(data, entry, command) || CoversPodRead(data, entry, question, command)
            // A database step starts no client, so the entry for psql stands for every engine.
            || (question.Database is not null && entry.Programs.Contains("psql")))
        && (!entry.StepShell || command.Origin == CommandOrigin.StepShell)
        && (entry.Accounts.IsEmpty || RunsAsAnyAccount(entry.Accounts, command))
        && (!entry.IsReadOnly || (command.AppearsReadOnly && IsKubeconfigAllowed(data, question, command))
            || CoversPodRead(data, entry, question, command))
        && !(entry.IsForAllReads && IsOnlyDeclaredRead(data, command))
        && entry.Tool?.MatchesArguments(command.Arguments) != false
        && (entry.Arguments.IsEmpty || entry.Arguments.Any(patterns => ArgumentPatternMatcher.Matches(patterns, command.Arguments)))
        && (entry.WritableFiles.IsEmpty
            || (command.Writes.Count > 0 && command.Writes.All(f => entry.WritableFiles.Any(p => MatchesNamePattern(p, f)))))
        && (entry.Subcommands.IsEmpty || (command.Subcommand.Verb is { Dynamic: false } word && entry.Subcommands.Contains(word.Text))
            || (command.Subcommand.FormName is { } form && entry.Subcommands.Contains(form)))
        && (entry.Services.IsEmpty || AreAllServicesAllowed(entry, command))
        && (entry.Targets.IsEmpty || (!question.Targets.IsEmpty && question.Targets.All(t => entry.Targets.Any(p => MatchesNamePattern(p, t)))));

    /// <summary>
    /// The entry for all reads covers a pod's shell that only reads, and <c>oc rsh</c> where <c>oc exec</c> is allowed. It never opens pods
    /// to a policy that keeps them closed.
    /// </summary>
    public static bool CoversPodRead(PolicyData data, AllowListEntry entry, PolicyQuestion question, AnalyzedCommand command)
    {
        if (!entry.IsForAllReads || !command.StartsPodRead || !IsTrustedProgramPath(data, command.Path))
            return false;
        if (command is not { Program: "oc", Subcommand.Verb.Text: "rsh" })
            return CommandAnalyzer.IsShell(command.Program);
        var exec = command with { StartsPodRead = false, Subcommand = command.Subcommand with { Verb = new ShellWord("exec") } };
        return data.AllowList.Any(other => IsAllowedByEntry(data, other, question, exec));
    }

    /// <summary>
    /// A kubeconfig can name a program to run. A read-only entry therefore accepts an undeclared kubeconfig only if another entry already
    /// allows mutating use of the program with any kubeconfig.
    /// </summary>
    private static bool IsKubeconfigAllowed(PolicyData data, PolicyQuestion question, AnalyzedCommand command) =>
        !question.Credentials.HasUndeclaredKubeconfig(command.Program, command.Arguments)
        || data.AllowList.Any(e => !e.IsReadOnly && e.Arguments.IsEmpty && e.Programs.Contains(command.Program)
            && (e.Profiles.IsEmpty || e.Profiles.Contains(question.Profile)));

    /// <summary>An entry with <c>arguments</c> can also name one file by its path, which does not make the rest of its folder trusted.</summary>
    private static bool NamesProgram(PolicyData data, AllowListEntry entry, AnalyzedCommand command) =>
        (entry.Programs.Contains(command.Program) && IsTrustedProgramPath(data, command.Path))
        || (!entry.Arguments.IsEmpty && entry.Programs.Contains(command.Path));

    /// <summary>
    /// Returns whether a program path is trusted. A bare name is resolved through the worker's fixed <c>PATH</c>. Any other path must be
    /// directly inside a trusted folder.
    /// </summary>
    public static bool IsTrustedProgramPath(PolicyData data, string path)
    {
        var slash = path.LastIndexOf('/');
        return slash < 0 || data.TrustedFolders.Any(f => MatchesFolderPattern(f, path[..slash]));
    }

    private static bool MatchesFolderPattern(string pattern, string folder)
    {
        if (!pattern.Contains('*', StringComparison.Ordinal))
            return pattern == folder;
        var (patternParts, folderParts) = (pattern.Split('/'), folder.Split('/'));
        return patternParts.Length == folderParts.Length
            && patternParts.Zip(folderParts).All(p => p.First == p.Second || (p.First == "*" && p.Second is not ("" or "." or "..")));
    }

    /// <summary>
    /// Returns whether a rule matches a command. A word that is subject to word splitting could be any argument, so it matches approval
    /// rules but not deny rules.
    /// </summary>
    public static bool MatchesRule(CommandRule rule, AnalyzedCommand command) =>
        (rule.Programs.IsEmpty || rule.Programs.Any(p => MatchesNamePattern(p, command.Program)))
        && (rule.Accounts.IsEmpty || RunsAsAnyAccount(rule.Accounts, command))
        && (
            rule.Arguments.IsEmpty
            || command.Arguments.Any(a => (a.Splits && rule.Effect != RuleEffect.Deny) || (!a.Dynamic && rule.Arguments.Contains(a.Text)))
            || PathArgumentMatcher.NamesAnyPath(rule.Arguments, command)
        )
        && (
            rule.ArgumentPrefixes.IsEmpty
            || command.Arguments.Any(a => rule.ArgumentPrefixes.Any(p => a.Text.StartsWith(p, StringComparison.Ordinal)))
            || PathArgumentMatcher.HasAnyPrefix(rule.ArgumentPrefixes, command)
        )
        && (rule.Options.IsEmpty || HasOption(rule, command))
        && (
            rule.Services.IsEmpty
            || command.Subcommand.Operands
                .Any(o => (o.Dynamic && rule.Effect != RuleEffect.Deny)
                    || (!o.Dynamic && rule.Services.Any(p => MatchesNamePattern(p, TrimServiceSuffix(o.Text)))))
        )
        && (rule.Sql.IsEmpty || rule.Sql.Any(command.Sql.Contains));

    /// <summary>
    /// Returns whether the command has one of the rule's options. A single letter also matches within a cluster such as <c>-rf</c>, and a
    /// long option matches any abbreviation.
    /// </summary>
    private static bool HasOption(CommandRule rule, AnalyzedCommand command)
    {
        foreach (var word in command.Arguments)
        {
            if (word.Splits && rule.Effect != RuleEffect.Deny)
                return true;
            var text = word.Text;
            if (text == "--" && !word.Dynamic)
                return false;
            if (text.Length < 2 || text[0] != '-')
                continue;
            if (word.Dynamic)
                return true;
            if (rule.Options.Any(option => MatchesOption(text, option)))
                return true;
        }

        return false;
    }

    private static bool MatchesOption(string word, string option)
    {
        var name = word.TrimStart('-').Split('=')[0];
        if (word.StartsWith("--", StringComparison.Ordinal))
            return option.Length > 1 && name.Length > 0 && option.StartsWith(name, StringComparison.Ordinal);
        return option.Length == 1 ? name.Contains(option[0], StringComparison.Ordinal) : name == option;
    }

    /// <summary>Returns whether the command names at least one service and the entry allows all of them.</summary>
    private static bool AreAllServicesAllowed(AllowListEntry entry, AnalyzedCommand command)
    {
        var operands = command.Subcommand.Operands;
        return operands.Count > 0 && operands.All(o => !o.Dynamic && entry.Services.Any(p => MatchesNamePattern(p, TrimServiceSuffix(o.Text))));
    }

    private static string TrimServiceSuffix(string unit) => unit.EndsWith(".service", StringComparison.Ordinal) ? unit[..^".service".Length] : unit;

    private static bool RunsAsAnyAccount(ImmutableArray<string> accounts, AnalyzedCommand command) =>
        command.BecomeUser is { } account && accounts.Any(a => MatchesNamePattern(a, account));

    /// <summary>Matches a name against an exact name or a prefix followed by <c>*</c>.</summary>
    public static bool MatchesNamePattern(string pattern, string name) =>
        pattern.EndsWith('*') ? name.StartsWith(pattern.AsSpan(0, pattern.Length - 1), StringComparison.Ordinal) : name == pattern;
}
