using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Spelling;

namespace Cavra.Actors.Policy.Clouds;

/// <summary>
/// Recognizes the verbs that cloud programs share. This is no proof, so it never lets a command run without approval. It only adds an approver,
/// or spares a read the demand for a rollback.
/// </summary>
internal static class CloudVerbs
{
    private static readonly FrozenSet<string> Deletions = WordSet.FromText(
        "delete deletion destroy rm rb terminate stop reboot deregister purge prune kill deallocate");

    private static readonly FrozenSet<string> Reads = WordSet.FromText(
        "describe list ls get show head cat read access lookup search filter query scan output print presign download");

    private static readonly FrozenSet<string> Changes = WordSet.FromText(
        "create update set put add apply deploy start restart reset resize run invoke import restore patch edit cp mv sync rsync remove enable disable");

    /// <summary>Returns whether the command deletes or stops something, or computes its verb.</summary>
    public static bool NamesDeletion(AnalyzedCommand command)
    {
        var operands = ListOperands(command);
        if (operands.Take(command.Program == "aws" ? 2 : 0).Any(word => word.Dynamic) && !command.HasVariants)
            return true;
        if (operands.Exists(word => Deletions.Contains(FindVerb(word)) || word.Text.EndsWith("-deletion", StringComparison.Ordinal)))
            return !operands.Exists(word => FindVerb(word) is "cancel" or "get" or "describe");

        var texts = command.Arguments.Select(word => word.Text).ToList();
        var isSync = texts.Exists(text => text is "sync" or "rsync");
        return texts.Exists(text => text is "DELETE" or "-XDELETE" or "--request=DELETE")
            || (isSync && texts.Exists(text => text.StartsWith("--delete", StringComparison.Ordinal) || HasLetter(text, 'd')));
    }

    /// <summary>Returns whether this is a call of the AWS CLI whose service and operation no variable can change.</summary>
    public static bool HasWrittenOperation(AnalyzedCommand command) =>
        command.Program == "aws" && ListOperands(command) is [{ Dynamic: false }, { Dynamic: false } operation, ..]
        && !command.Arguments.Take(command.Arguments.ToList().LastIndexOf(operation)).Any(word => word.Splits);

    public static bool NamesRead(AnalyzedCommand command)
    {
        if (CopiesToOutput(command))
            return true;
        var verbs = ListOperands(command).Take(command.Program == "aws" ? 2 : int.MaxValue).Select(FindVerb).ToList();
        return verbs.Exists(Reads.Contains) && !verbs.Exists(Changes.Contains) && !NamesDeletion(command);
    }

    private static bool CopiesToOutput(AnalyzedCommand command)
    {
        var operands = ListOperands(command).ConvertAll(word => word.Text);
        return operands is [.., "cp", var source, "-" or "/dev/stdout"] && source.Contains("://", StringComparison.Ordinal);
    }

    private static bool HasLetter(string text, char letter) => text is ['-', not '-', ..] && text.Contains(letter, StringComparison.Ordinal);

    /// <summary>Returns <c>delete</c> for <c>delete-bucket</c>, <c>batch-delete-image</c> and <c>apps:delete</c>.</summary>
    private static string FindVerb(ShellWord word)
    {
        if (word.Dynamic || word.Text.AsSpan().ContainsAny('/', '.', '='))
            return "";
        var parts = word.Text.Split(':')[^1].Split('-');
        return parts is ["batch" or "admin" or "force", var verb, ..] ? verb : parts[0];
    }

    /// <summary>A word after a long option counts as its value, unless it is a verb by itself.</summary>
    private static List<ShellWord> ListOperands(AnalyzedCommand command)
    {
        var words = command.Arguments;
        return [.. words.Where((word, index) => word.Text is not ['-', _, ..] && (index == 0 || !IsValue(word, words[index - 1].Text)))];

        static bool IsValue(ShellWord word, string previous) =>
            previous is ['-', '-', ..] && !previous.Contains('=', StringComparison.Ordinal) && !Deletions.Contains(word.Text)
            && !previous.StartsWith("--no-", StringComparison.Ordinal) && previous is not ("--quiet" or "--debug");
    }
}
