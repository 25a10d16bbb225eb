using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Policy.Rules;

/// <summary>
/// Matches rules and allow list entries against analyzed commands. An argument that could expand to an option at run time is treated as
/// one.
/// </summary>
internal static class RuleMatching
{
    /// <summary>Returns the matched program or opaque construct for use in the rule's reason, or null if the rule does not match.</summary>
    public static string? Match(CommandRule rule, PolicyQuestion question, CommandFacts facts)
    {
        var profile = question.Profile;
        if (!rule.Profiles.IsEmpty && !rule.Profiles.Contains(profile))
            return null;
        if (!rule.Targets.IsEmpty && !question.Targets.Any(t => rule.Targets.Any(p => NameFits(p, t))))
            return null;
        if (!rule.Opaque.IsEmpty)
            return facts.Opaque.FirstOrDefault(o => rule.Opaque.Contains(o.Kind)) is { Kind: not null } hidden ? hidden.Detail : null;
        return facts.Commands.FirstOrDefault(c => Fits(rule, c))?.Program;
    }

    public static bool Allows(PolicyData data, AllowEntry entry, PolicyQuestion question, FoundCommand command) =>
        AllowsBesideHosts(data, entry, question, command)
        && ((!entry.Reads && entry.Subcommands.IsEmpty) || command.Hosts.All(h => question.Network.Contains(h, StringComparer.OrdinalIgnoreCase)));

    /// <summary>Returns whether the entry would allow the command if the step listed the hosts that the command connects to.</summary>
    public static bool AllowsBesideHosts(PolicyData data, AllowEntry entry, PolicyQuestion question, FoundCommand command) =>
        (entry.Profiles.IsEmpty || entry.Profiles.Contains(question.Profile))
        && entry.Programs.Contains(command.Program)
        && (!entry.StepShell || command.Origin == CommandOrigin.StepShell)
        && (entry.Accounts.IsEmpty || IsAs(entry.Accounts, command))
        && IsTrusted(data, command.Path)
        && (!entry.Reads || (command.Reads && AdmitsKubeconfig(data, question, command)))
        && (entry.Writes.IsEmpty || (command.Writes.Count > 0 && command.Writes.All(f => entry.Writes.Any(p => NameFits(p, f)))))
        && (entry.Subcommands.IsEmpty || (command.Subcommand.Verb is { Dynamic: false } word && entry.Subcommands.Contains(word.Text)))
        && (entry.Services.IsEmpty || OnlyServices(entry, command))
        && (entry.Targets.IsEmpty || (!question.Targets.IsEmpty && question.Targets.All(t => entry.Targets.Any(p => NameFits(p, t)))));

    /// <summary>
    /// A kubeconfig can name a program to run. A read-only entry therefore accepts an undeclared kubeconfig only if another entry already
    /// allows mutating use of the program with any kubeconfig.
    /// </summary>
    private static bool AdmitsKubeconfig(PolicyData data, PolicyQuestion question, FoundCommand command) =>
        !question.Credentials.HasUndeclaredKubeconfig(command.Program, command.Arguments)
        || data.Allow.Any(e => !e.Reads && e.Programs.Contains(command.Program) && (e.Profiles.IsEmpty || e.Profiles.Contains(question.Profile)));

    /// <summary>
    /// Returns whether a program path is trusted. A bare name is resolved through the worker's fixed <c>PATH</c>. Any other path must be
    /// directly inside a trusted folder.
    /// </summary>
    public static bool IsTrusted(PolicyData data, string path)
    {
        var slash = path.LastIndexOf('/');
        return slash < 0 || data.TrustedFolders.Any(f => FolderFits(f, path[..slash]));
    }

    private static bool FolderFits(string pattern, string folder)
    {
        if (!pattern.Contains('*', StringComparison.Ordinal))
            return pattern == folder;
        var (want, have) = (pattern.Split('/'), folder.Split('/'));
        return want.Length == have.Length && want.Zip(have).All(p => p.First == p.Second || (p.First == "*" && p.Second is not ("" or "." or "..")));
    }

    /// <summary>
    /// Returns whether a rule matches a command. A word that is subject to word splitting could be any argument, so it matches approval
    /// rules but not deny rules.
    /// </summary>
    private static bool Fits(CommandRule rule, FoundCommand command) =>
        (rule.Programs.IsEmpty || rule.Programs.Any(p => NameFits(p, command.Program)))
        && (rule.Accounts.IsEmpty || IsAs(rule.Accounts, command))
        && (
            rule.Arguments.IsEmpty
            || command.Arguments.Any(a => (a.Splits && rule.Effect != RuleEffect.Deny) || (!a.Dynamic && rule.Arguments.Contains(a.Text)))
        )
        && (
            rule.ArgumentPrefixes.IsEmpty
            || command.Arguments.Any(a => rule.ArgumentPrefixes.Any(p => a.Text.StartsWith(p, StringComparison.Ordinal)))
        )
        && (rule.Options.IsEmpty || HasOption(rule, command))
        && (
            rule.Services.IsEmpty
            || command.Subcommand.Operands
                .Any(o => (o.Dynamic && rule.Effect != RuleEffect.Deny) || (!o.Dynamic && rule.Services.Any(p => NameFits(p, Service(o.Text)))))
        )
        && (rule.Sql.IsEmpty || rule.Sql.Any(command.Sql.Contains));

    /// <summary>
    /// Returns whether the command has one of the rule's options. A single letter also matches within a cluster such as <c>-rf</c>, and a
    /// long option matches any abbreviation.
    /// </summary>
    private static bool HasOption(CommandRule rule, FoundCommand command)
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
            if (rule.Options.Any(option => IsOption(text, option)))
                return true;
        }

        return false;
    }

    private static bool IsOption(string word, string option)
    {
        var name = word.TrimStart('-').Split('=')[0];
        if (word.StartsWith("--", StringComparison.Ordinal))
            return option.Length > 1 && name.Length > 0 && option.StartsWith(name, StringComparison.Ordinal);
        return option.Length == 1 ? name.Contains(option[0], StringComparison.Ordinal) : name == option;
    }

    /// <summary>Returns whether the command names at least one service and the entry allows all of them.</summary>
    private static bool OnlyServices(AllowEntry entry, FoundCommand command)
    {
        var named = command.Subcommand.Operands;
        return named.Count > 0 && named.All(o => !o.Dynamic && entry.Services.Any(p => NameFits(p, Service(o.Text))));
    }

    private static string Service(string unit) => unit.EndsWith(".service", StringComparison.Ordinal) ? unit[..^".service".Length] : unit;

    private static bool IsAs(ImmutableArray<string> accounts, FoundCommand command) =>
        command.As is { } account && accounts.Any(a => NameFits(a, account));

    /// <summary>Matches a name against an exact name or a prefix followed by <c>*</c>.</summary>
    public static bool NameFits(string pattern, string name) =>
        pattern.EndsWith('*') ? name.StartsWith(pattern.AsSpan(0, pattern.Length - 1), StringComparison.Ordinal) : name == pattern;
}
