using Cavra.Actors.Wire;

namespace Cavra.Actors.Policy.Rules;

/// <summary>Adds what a transfer needs beyond the rules for its <c>cp</c> or <c>cat</c> command.</summary>
internal static class FileCopyRule
{
    public const string DownloadRuleId = "reads.download";

    public static readonly RuleHit Download = new(DownloadRuleId, "A download needs approval, because secrets in the file cannot be masked.");

    public static readonly RuleHit Dump = new(DownloadRuleId, "A dump needs approval, because it copies the database's content without masks.");

    /// <summary>Matches a rule about redirections against an upload, which writes the file just as well.</summary>
    public static string? FindWriteMatch(CommandRule rule, PolicyQuestion question)
    {
        if (question.Copy is not { Upload: not null, IsImport: false } copy || !rule.Programs.Contains("(write)"))
            return null;
        // In a pod, the path may be a directory.
        string[] paths = copy.Pod is null ? [copy.Path] : [copy.Path, $"{copy.Path.TrimEnd('/')}/{copy.Upload.Name}"];
        var script = string.Join('\n', paths.Select(path => $": > {ShellQuoting.Quote(path)}"));
        var write = question with { Command = new() { Argv = [script], Shell = true } };
        return CommandRuleMatcher.FindMatch(rule, write, write.AnalyzeCommand());
    }
}
