using System.Collections.Frozen;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.CommandAnalysis.Spelling;
using Cavra.Actors.Policy.Rules;
using Cavra.Actors.Policy.SensitiveReads;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Policy.Documents;

/// <summary>How a command uses a file, in ascending order of confidentiality.</summary>
public enum DocumentUse
{
    /// <summary>The command only moves the file to a bucket, so its content does not decide what happens.</summary>
    Data,
    Document,
    Secret,
}

/// <summary>Finds the words of a typed command that can name a file, and tells documents from the values of secret options.</summary>
public static class NamedDocumentFinder
{
    /// <summary>The number of words that identify a call: the program and its first subcommands.</summary>
    private const int SubjectWordCount = 4;

    private static readonly string[] SecretOptions =
        ["secret", "password", "passwd", "passphrase", "token", "private-key", "plaintext", "credential", "key-material", "key-file"];

    private static readonly FrozenSet<string> SecretSubjects = WordSet.FromText("""
        chpasswd cryptsetup htpasswd keyvault kms login newusers passwd put-parameter secret secrets secretsmanager smbpasswd vault
        """);

    private static readonly FrozenSet<string> TransferVerbs = WordSet.FromText("cp mv sync rsync put-object");

    private static readonly FrozenSet<string> InputNames = WordSet.FromText("- /dev/stdin /dev/fd/0");

    /// <summary>Lists each possible path once, with its most confidential use.</summary>
    public static IEnumerable<(string Path, DocumentUse Use)> ListPaths(IEnumerable<string> scripts) => scripts
        .SelectMany(script => new TypedLine(script).Calls).SelectMany(ListPaths)
        .GroupBy(named => named.Path, named => named.Use, StringComparer.Ordinal)
        .Select(uses => (uses.Key, uses.Max()));

    /// <summary>Returns how a command uses its standard input.</summary>
    public static DocumentUse ClassifyInput(string script)
    {
        var calls = new TypedLine(script).Calls;
        var named = ListPaths([script]).Where(each => InputNames.Contains(each.Path) || each.Path == PipedInput.Path).ToList();
        if (calls.Any(StartsShell))
            return DocumentUse.Document;
        if (named.Count > 0)
            return named.Max(each => each.Use);
        return calls.Any(call => IsAboutSecrets(call) || call.Arguments.Any(IsSecretInputSwitch)) ? DocumentUse.Secret : DocumentUse.Document;
    }

    /// <summary>Returns whether the command may write its input to a credential file.</summary>
    public static bool NamesCredentialFile(string script, PolicyData policy) =>
        new TypedLine(script).Words.Any(word => word.Text != PipedInput.Path && IsCredentialFile(word.Text, policy));

    public static bool IsCredentialFile(string path, PolicyData policy) =>
        new CredentialFileDetector(policy.CredentialFiles).IsCredentialFile("/" + path.TrimStart('/'));

    private static IEnumerable<(string Path, DocumentUse Use)> ListPaths(TypedCall call)
    {
        var arguments = call.Arguments;
        for (var index = 0; index < arguments.Length; index++)
        {
            var (option, value) = SplitOption(arguments[index], index == 0 ? "" : arguments[index - 1]);
            yield return (ToPath(value), Classify(call, option));
        }
    }

    /// <summary>The name is that of an option, or the key in <c>KEY=@FILE</c>.</summary>
    private static (string Option, string Value) SplitOption(string word, string previous)
    {
        var option = previous is ['-', _, ..] && !previous.Contains('=', StringComparison.Ordinal) ? previous : "";
        var separator = word.LastIndexOf('=');
        return separator < 0 ? (option, word) : ($"{option} {word[..separator]}", word[(separator + 1)..]);
    }

    private static string ToPath(string value) => value.Split("://", 2) is ["file" or "fileb", var path] ? path : value.TrimStart('@');

    private static DocumentUse Classify(TypedCall call, string option)
    {
        if (option.Contains("policy", StringComparison.OrdinalIgnoreCase))
            return DocumentUse.Document;
        if (IsSecretOption(option) || IsAboutSecrets(call))
            return DocumentUse.Secret;
        return IsTransfer(call) ? DocumentUse.Data : DocumentUse.Document;
    }

    private static bool IsSecretOption(string option) =>
        Array.Exists(SecretOptions, name => option.Replace('_', '-').Contains(name, StringComparison.OrdinalIgnoreCase));

    private static bool IsSecretInputSwitch(string word) => word.StartsWith('-') && IsSecretOption(word);

    private static bool IsAboutSecrets(TypedCall call) => ListSubjectWords(call).Any(SecretSubjects.Contains);

    private static bool IsTransfer(TypedCall call) => call.Program is "aws" or "gcloud" or "gsutil" or "az" or "mc" or "rclone"
        && ListSubjectWords(call).Any(TransferVerbs.Contains);

    private static bool StartsShell(TypedCall call) => CommandAnalyzer.IsShell(call.Program) && !call.Arguments.Contains("-c");

    /// <summary>A word after an option may be its value, and does not count toward the limit.</summary>
    private static IEnumerable<string> ListSubjectWords(TypedCall call)
    {
        var optionCount = call.Arguments.TakeWhile(word => !SecretSubjects.Contains(word) && !TransferVerbs.Contains(word)).Count(IsOption);
        return call.Arguments.Where(word => !IsOption(word)).Prepend(call.Program).Take(SubjectWordCount + optionCount);
    }

    private static bool IsOption(string word) => word is ['-', _, ..];
}
