using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Runbooks.Clouds.Transfers;

namespace Cavra.Actors.Policy.Clouds;

/// <summary>
/// Recognizes the verbs that cloud programs share. This is no proof, so it never lets a command run without approval. It only adds an approver,
/// or spares a read the demand for a rollback.
/// </summary>
internal static class CloudVerbs
{
    private static readonly FrozenSet<string> KnownPrograms = WordSet.FromText("aws az gcloud gsutil hcloud terraform tofu");

    private static readonly FrozenSet<string> NameOptionEndings = WordSet.FromText(
        "name names id ids identifier bucket key prefix group cluster service instance server project secret description");

    /// <summary>Returns whether the command deletes or stops something, or computes its verb.</summary>
    public static bool NamesDeletion(AnalyzedCommand command)
    {
        var call = CloudCall.Parse(command);
        if (call.Verb is { Dynamic: true } && KnownPrograms.Contains(command.Program) && !command.HasVariants)
            return true;
        if (IsFinalRead(command, call))
            return !KnownPrograms.Contains(command.Program) && HasDeletingOption(command);
        return IsDeletion(call.Verb?.Text ?? "") || HasDeletingOption(command)
            || ListKeywords(command, call).Any(word => CloudVocabulary.Deletions.Contains(word.Text))
            || (!HasClearVerb(command, call) && ListValues(command, call).Any(word => IsDeletion(word.Text)));
    }

    /// <summary>Returns the command without the names of its resources, or null if Cavra cannot tell which words those are.</summary>
    public static AnalyzedCommand? RemoveNames(AnalyzedCommand command)
    {
        var call = CloudCall.Parse(command);
        if (!KnownPrograms.Contains(command.Program) || !HasClearVerb(command, call) || NamesDeletion(command))
            return null;
        var options = call.Rest.Where(word => CloudCall.IsOption(word) && !word.Dynamic);
        return command with { Arguments = [.. ListKeywords(command, call), call.Verb!.Value, .. options] };
    }

    public static bool NamesRead(AnalyzedCommand command)
    {
        var call = CloudCall.Parse(command);
        if (call is not { IsCertain: true, Verb: { Dynamic: false } verb } || NamesDeletion(command))
            return false;
        if (verb.Text == "cp")
            return CopiesToOutput(command);
        if (!CloudVocabulary.Reads.Contains(CloudVocabulary.FindVerb(verb.Text)))
            return false;

        // A word such as `access` or `search` can also be a group, with the verb after it.
        return IsFinalRead(command, call) || !ListKeywords(command, call).Any(word => IsChange(word.Text));
    }

    /// <summary>Returns whether the command only copies objects to the machine on which it runs.</summary>
    public static bool CopiesToLocalFiles(AnalyzedCommand command) =>
        Transfer.Parse([new(command.Program), .. command.Arguments]) is
        {
            Syntax.Name: "aws" or "gcloud", Moves: false, MayPrune: false, Destination: { Dynamic: false } destination,
        } transfer
        && !transfer.Syntax.IsRemote(destination) && command.Arguments.Count(transfer.Syntax.IsRemote) == 1
        && transfer.Sources.TrueForAll(transfer.Syntax.IsRemote);

    private static bool CopiesToOutput(AnalyzedCommand command)
    {
        var operands = ListOperands(command).ConvertAll(word => word.Text);
        return operands is [.., "cp", var source, "-" or "/dev/stdout"] && source.Contains("://", StringComparison.Ordinal);
    }

    private static bool IsChange(string word) => CloudVocabulary.Changes.Contains(word) || CloudVocabulary.AmbiguousChanges.Contains(word);

    private static bool IsDeletion(string word)
    {
        var verb = CloudVocabulary.FindVerb(word);
        var endsInDeletion = word.EndsWith("-deletion", StringComparison.Ordinal) || word.EndsWith("-delete", StringComparison.Ordinal);
        return CloudVocabulary.Deletions.Contains(verb) || (endsInDeletion && verb is not ("" or "cancel" or "get" or "describe" or "list"));
    }

    /// <summary>Returns whether the verb is a read after which only names can follow.</summary>
    private static bool IsFinalRead(AnalyzedCommand command, CloudCall call)
    {
        if (call is not { IsCertain: true, Verb: { Dynamic: false } verb })
            return false;
        if (command.Program == "aws")
            return CloudVocabulary.Reads.Contains(CloudVocabulary.FindVerb(verb.Text));
        return CloudVocabulary.FinalReads.Contains(verb.Text)
            && !call.Groups.Exists(group => CloudVocabulary.Changes.Contains(group.Text) || CloudVocabulary.Deletions.Contains(group.Text));
    }

    /// <summary>An unknown word where the verb is expected can also be an unknown group.</summary>
    private static bool HasClearVerb(AnalyzedCommand command, CloudCall call)
    {
        if (call is not { IsCertain: true, Verb: { Dynamic: false } verb })
            return false;
        if (command.Program is "aws" or "az")
            return true;
        var first = CloudVocabulary.FindVerb(verb.Text);
        var isKnown = CloudVocabulary.Reads.Contains(first) || IsChange(first);
        var canBeGroup = CloudVocabulary.AmbiguousChanges.Contains(first) || (first != verb.Text && verb.Text.EndsWith('s'));
        return isKnown && (!canBeGroup || first is "add" or "remove" or "set" or "update" or "get" or "list");
    }

    /// <summary>Lists the words besides the verb that can be an action, such as <c>delete</c> in <c>az rest --method delete</c>.</summary>
    private static IEnumerable<ShellWord> ListKeywords(AnalyzedCommand command, CloudCall call)
    {
        if (IsFinalRead(command, call))
            return [];

        // A product's name, such as `run` in `gcloud run services`, is no action.
        var groups = call.Groups.Where((word, index) => index > 0 || !CloudVocabulary.AmbiguousChanges.Contains(word.Text));
        return groups.Concat(ListValues(command, call)).Where(word => !word.Dynamic && !word.Text.Contains('-', StringComparison.Ordinal));
    }

    /// <summary>Lists the operands and option values after the verb, except those that certainly are names.</summary>
    private static IEnumerable<ShellWord> ListValues(AnalyzedCommand command, CloudCall call)
    {
        var hasOnlyNamedOperands = command.Program == "aws" && call.IsCertain;
        for (var index = 0; index < call.Rest.Count; index++)
        {
            var option = index > 0 && CloudCall.IsOption(call.Rest[index - 1]) ? call.Rest[index - 1].Text : null;
            var isName = option is null ? hasOnlyNamedOperands : IsNameOption(command.Program, option);
            if (!isName && call.Rest[index] is { Dynamic: false } word && !CloudCall.IsOption(word))
                yield return word;
        }
    }

    /// <summary>Another program can have a switch of the same name, with the verb after it.</summary>
    private static bool IsNameOption(string program, string option) => CloudCall.TakesValue(program, option)
        || (KnownPrograms.Contains(program) && !option.StartsWith("--no-", StringComparison.Ordinal)
            && !option.Contains('=', StringComparison.Ordinal) && NameOptionEndings.Contains(option.Split('-')[^1]));

    private static bool HasDeletingOption(AnalyzedCommand command)
    {
        var texts = command.Arguments.Select(word => word.Text).ToList();
        if (texts.Exists(IsDeleteMethod))
            return true;
        if (texts.Contains("apply") && texts.Exists(text => text.Split('=') is ["-destroy" or "--destroy", ..] and not [_, "false"]))
            return true;

        // These programs delete by default, or with an option of another name.
        if (command.Program is "rclone" or "mc" or "mcli" or "azcopy" or "az"
            && Transfer.Parse([new(command.Program), .. command.Arguments]) is { MayPrune: true })
            return true;
        return texts.Exists(text => text is "sync" or "rsync") && texts.Exists(IsDeleteOption);
    }

    private static bool IsDeleteMethod(string text) =>
        text is "DELETE" || (text is ['-', ..] && text.EndsWith("XDELETE", StringComparison.Ordinal))
        || (text.Split('=') is [var option, "DELETE" or "delete"]
            && (CloudCall.Abbreviates(option, "--request") || CloudCall.Abbreviates(option, "--method")));

    private static bool IsDeleteOption(string text) =>
        text.StartsWith("--delete", StringComparison.Ordinal) || CloudCall.Abbreviates(text.Split('=')[0], "--delete")
        || (text is ['-', not '-', ..] && text.Contains('d', StringComparison.Ordinal));

    /// <summary>A word after a long option counts as its value, unless it is a verb by itself.</summary>
    private static List<ShellWord> ListOperands(AnalyzedCommand command)
    {
        var words = command.Arguments;
        return [.. words.Where((word, index) => word.Text is not ['-', _, ..] && (index == 0 || !IsValue(word, words[index - 1].Text)))];

        static bool IsValue(ShellWord word, string previous) =>
            previous is ['-', '-', ..] && !previous.Contains('=', StringComparison.Ordinal)
            && !previous.StartsWith("--no-", StringComparison.Ordinal) && previous is not ("--quiet" or "--debug");
    }
}
