using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Folders;

/// <summary>
/// Applies policy to the commands in the shell scripts of a step's folder. Denials and two-approver rules apply to every folder. The allow
/// list applies to the command that starts a runbook's script, and to the commands within a typed one.
/// </summary>
internal static class FolderScriptRule
{
    public const string RuleId = "approval.folder-script";

    public static readonly RuleHit Approval = new(RuleId, "A script from the requester's folder needs approval.");

    /// <summary>Lists the denials and two-approver rules that the commands in the folder's scripts match, each once.</summary>
    public static IEnumerable<(RuleEffect Effect, RuleHit Rule)> FindRestrictions(PolicyQuestion question, FolderIndex folder, PolicyData data)
    {
        var hits =
            from script in ListScripts(question, folder, data)
            from hit in MatchScript(question, script, data)
            select (hit.Effect, Rule: hit.Rule with { Reason = $"In {FormatPath(script.Path)}: {hit.Rule.Reason}" });
        return hits.DistinctBy(hit => (hit.Effect, hit.Rule.Id));
    }

    /// <summary>Lists the shell scripts of the folder that the command may start.</summary>
    public static List<CalledScript> ListScripts(PolicyQuestion question, FolderIndex folder, PolicyData data)
    {
        var context = $"{data.Revision} {question.Profile} {question.IsOnHosts} {question.Credentials.UsesKubeProxy} {question.Command.Shell}";
        var key = string.Join('\0', [context, question.BecomeUser, question.WorkingDirectory, .. question.BecomePrograms, .. question.Command.Argv]);
        return folder.GetOrWalk(key, () => new FolderScriptWalker(question, folder, data).Walk(question.AnalyzeCommand(data)));
    }

    /// <summary>Returns the facts with each call of a typed script replaced by its commands. Returns the same instance if there are none.</summary>
    public static CommandAnalysisResult Expand(PolicyQuestion question, CommandAnalysisResult facts, PolicyData data)
    {
        if (question.FolderScripts.IsEmpty)
            return facts;
        var scripts = new FolderScriptWalker(question, FolderIndex.FromScripts(question.FolderScripts), data).Walk(facts);
        if (scripts.Count == 0)
            return facts;

        List<CommandAnalysisResult> parts = [facts, .. scripts.Select(script => script.Facts)];
        var paths = scripts.Select(script => script.Path).ToHashSet(StringComparer.Ordinal);
        var commands = parts.SelectMany(part => part.Commands).Where(command => FindScript(command, data) is not { } path || !paths.Contains(path));
        var functions = parts.SelectMany(part => part.Functions).ToHashSet(StringComparer.Ordinal);
        return new([.. commands], [.. parts.SelectMany(part => part.Opaque)], functions) { ComputedCommands = facts.ComputedCommands };
    }

    private static IEnumerable<(RuleEffect Effect, RuleHit Rule)> MatchScript(PolicyQuestion question, CalledScript script, PolicyData data)
    {
        // The detail of a computed name quotes the script, which not everyone may read.
        var hidden = script.Hidden.Select(part => part.Kind == OpaqueCommandKinds.DynamicProgram ? (part.Kind, "a program name is computed") : part);
        var facts = new CommandAnalysisResult(script.Facts.Commands, [.. hidden], script.Facts.Functions)
        {
            ComputedCommands = script.Facts.ComputedCommands,
            Implied = script.Facts.Implied,
        };
        var rules = data.Rules.Where(rule => rule.Effect != RuleEffect.Approval).Select(PolicyPresetBinder.AdaptToStoredScripts);
        foreach (var hit in PolicyEvaluator.MatchRules(rules, question, facts, data))
            yield return hit;
        foreach (var denial in DeniedHostChecker.FindDenials(question with { Network = [] }, facts, data))
            yield return (RuleEffect.Deny, denial);
        if (question.TargetRules?.FindDeletion(facts, data) is { } deletion)
            yield return (RuleEffect.TwoKeys, deletion);
        if (data.BlastThresholds?.ComputeForCommands(question, facts) == BlastRadius.High)
            yield return (RuleEffect.TwoKeys, new(PolicyEvaluator.HighBlastRule, "A command with a high blast radius needs two approvals."));
    }

    private static string FormatPath(string path) => string.Concat(path.Select(c => char.IsControl(c) ? '?' : c));

    /// <summary>Returns the path of the file that the command certainly starts, or null.</summary>
    private static string? FindScript(AnalyzedCommand command, PolicyData data)
    {
        var isShell = command.Program is "sh" or "bash" && CommandRuleMatcher.IsTrustedProgramPath(data, command.Path);
        var written = command switch
        {
            { Origin: CommandOrigin.StepShell } => null,
            { Arguments: [{ Dynamic: false, Text: [not ('-' or '+'), ..] } file, ..] } when isShell => file.Text,
            _ => command.Path.Contains('/', StringComparison.Ordinal) ? command.Path : null,
        };
        return written is null || written.Split('/').Contains("..") ? null : FolderScriptWalker.ResolvePath(new(written), command.Directory);
    }
}
