using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Code;
using Cavra.Actors.CommandAnalysis.Kubernetes;
using Cavra.Actors.CommandAnalysis.Reading;
using Cavra.Actors.Hosts.Programs;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Decides on commands that are not on the allow list, under the setting <c>unknown_programs: one_approval</c>.</summary>
internal static class UnknownProgramRule
{
    public const string RuleId = "scope.unknown-program";

    // The analysis follows the code that these programs receive, or their options only configure them.
    private static readonly FrozenSet<string> ProgramsWithoutHiddenCode = FrozenSet.ToFrozenSet(
        ["sh", "bash", "dash", "ash", "ksh", "mksh", "zsh", "rbash", "yash", "ssh", "watch", "trap", "env", "make", "git", "rsync", "wget", "less",
            "ansible-playbook"],
        StringComparer.Ordinal);

    /// <summary>Returns whether the command needs no decision, because it is part of a preview in which it cannot change anything.</summary>
    public static bool IsEnforcedPreview(PolicyQuestion question, AnalyzedCommand command, PolicyData data) =>
        data.GetApprovalSettings(question.Profile).CanApproveUnknownPrograms && question.IsDryRun && question.IsEnforcedRead(command)
        && CommandRuleMatcher.IsTrustedProgramPath(data, command.Path);

    /// <summary>Returns the approval that the command needs, or null if it stays denied.</summary>
    /// <param name="description">The command as it is shown in messages.</param>
    public static IEnumerable<(RuleEffect Effect, RuleHit Rule)>? FindHits(
        PolicyQuestion question, AnalyzedCommand command, PolicyData data, string description)
    {
        var settings = data.GetApprovalSettings(question.Profile);
        if (!settings.CanApproveUnknownPrograms || IsBoundToFail(question, command, data))
            return null;
        if (FindDeniedHost(command, data) is { } host)
            return [(RuleEffect.Deny, new RuleHit(DeniedHostChecker.RuleId, $"Steps are not allowed to connect to {host}."))];
        var reason = FindKnownTool(question, command) is { } tool
            ? $"A change with {tool} needs approval."
            : $"Cavra does not know what this does, because it is not on the allow-list: {description}.";
        var unknown = (RuleEffect.Approval, new RuleHit(RuleId, reason));
        if (SourceAndSocatRule.HasNoCode(question, command, data) || FindHiddenCode(question, command) is not { } cause)
            return [unknown];
        var hidden = new RuleHit(PolicyPresetBinder.UnanalyzableRule, $"{PolicyPresetBinder.UnanalyzableReason}: {cause}.");
        return settings.CanApproveUnanalyzableCode ? [(RuleEffect.TwoKeys, hidden), unknown] : null;
    }

    /// <summary>Decides on code for an interpreter among an unknown program's arguments, as in <c>docker run IMAGE python3 -c CODE</c>.</summary>
    public static (RuleEffect Effect, RuleHit Rule)? FindEmbeddedCode(PolicyQuestion question, CommandAnalysisResult facts, PolicyData data)
    {
        var interpreter = facts.Implied.Commands.FirstOrDefault(command => command.Arguments is [{ Text: ['-', ..] }, ..]
            && InterpreterCatalog.FindByProgram(command.Program) is { Language: CodeLanguage.Other, ReadsStdin: true } syntax
            && syntax.ParseArguments(command.Arguments).Code.Count > 0
            && !data.AllowList.Any(entry => CommandRuleMatcher.IsAllowedByEntry(data, entry, question, command)));
        if (interpreter is null)
            return null;
        var cause = $"{interpreter.Program} runs code that policy cannot inspect.";
        return data.GetApprovalSettings(question.Profile).CanApproveUnanalyzableCode
            ? (RuleEffect.TwoKeys, new RuleHit(PolicyPresetBinder.UnanalyzableRule, $"{PolicyPresetBinder.UnanalyzableReason}: {cause}"))
            : (RuleEffect.Deny, new RuleHit(PolicyEvaluator.AllowListRule, $"{cause} To allow it, add it to `allow` in {data.Source}."));
    }

    private static string? FindKnownTool(PolicyQuestion question, AnalyzedCommand command)
    {
        // The API server says what these verbs would do.
        if (!question.IsOnHosts)
            return question.Cluster is not null && IsPreviewedKubectl(command) ? "kubectl" : null;
        if (ContainerRules.IsKnown(command))
            return "Docker";
        if (command.Program is "sed" or "systemctl" or "service" && command.Arguments.Any(IsKnownAction))
            return command.Program;
        return GitCommands.IsKnown(command) ? "Git" : null;
    }

    private static bool IsPreviewedKubectl(AnalyzedCommand command) => command.Program == "kubectl"
        && KubeCall.FromWords(command.Arguments.Select(word => word.Text).Prepend(command.Program)).Verb
            is "autoscale" or "create" or "expose" or "replace" or "set" or "taint";

    /// <summary>Cavra previews and undoes these. Code that a sed program hides has a rule of its own.</summary>
    private static bool IsKnownAction(ShellWord word) =>
        word is { Dynamic: false, Text: ['-', 'i', ..] or "--in-place" or "-Ei" or "-ri" or "enable" or "disable" or "daemon-reload" };

    /// <summary>The sandbox would stop these commands after their approval, and the denial says how to fix the step.</summary>
    private static bool IsBoundToFail(PolicyQuestion question, AnalyzedCommand command, PolicyData data) =>
        !question.IsOnHosts && (BecomeInvocation.IsSudoOrDoas(command.Program)
            || (!command.Arguments.Any(word => word.Dynamic)
                && data.AllowList.Any(entry => CommandRuleMatcher.IsAllowedIgnoringHosts(data, entry, question, command))));

    /// <summary>Any argument of an unknown program could be an address. A name without a dot or colon counts only within a URL.</summary>
    private static string? FindDeniedHost(AnalyzedCommand command, PolicyData data) => data.DeniedHosts.FirstOrDefault(host =>
        command.Arguments.Any(word => host.Contains(':', StringComparison.Ordinal)
            ? word.Text.Contains(host, StringComparison.OrdinalIgnoreCase)
            : (host.Contains('.', StringComparison.Ordinal) || word.Text.Contains("://" + host, StringComparison.OrdinalIgnoreCase))
                && word.Text.Split('/', ':', '@', '=', ' ', '?').Contains(host, StringComparer.OrdinalIgnoreCase)));

    /// <summary>Describes the code that the command passes to an interpreter. A script file counts as an unknown program instead.</summary>
    private static string? FindHiddenCode(PolicyQuestion question, AnalyzedCommand command)
    {
        if (command.BecomeUser is null && BecomeInvocation.IsSudoOrDoas(command.Program))
            return $"these options of {command.Program} hide the command that it runs";
        // With these options, at lists or removes jobs, or takes the job from a script file.
        if (command.Program is "at" or "batch" && !command.Arguments.Any(word => word.Text is "-c" or "-d" or "-f" or "-l" or "-r"))
            return $"{command.Program} runs its input as a script";
        if (question.Command.Shell && command.Origin == CommandOrigin.Argv && !BecomeInvocation.IsSudoOrDoas(command.Program))
            return "the script is not a shell script";
        if (InterpreterCatalog.FindByProgram(command.Program) is not { Language: CodeLanguage.Other or CodeLanguage.Shell or CodeLanguage.Sed } syntax
            || ProgramsWithoutHiddenCode.Contains(command.Program) || command.Arguments is [{ Text: "--version" or "-V" or "-v" or "--help" }])
            return null;
        var parsed = syntax.ParseArguments(command.Arguments);
        return parsed.ReadsCodeFromStdin || parsed.ScriptFile?.Text is "-" or "/dev/stdin" || parsed.Code.Any(code => IsHidden(command.Program, code))
            ? $"{command.Program} runs code that policy cannot inspect"
            : null;
    }

    private static bool IsHidden(string program, CodeArgument code) =>
        code.Language == CodeLanguage.Sed ? SedProgramClassifier.ClassifyProgram(code.Text.Text) == CodeEffect.Mutating && !code.Text.Dynamic
        : !program.EndsWith("awk", StringComparison.Ordinal) || AwkProgramClassifier.ClassifyProgram(code.Text.Text) == CodeEffect.Mutating;
}
