using System.Text.RegularExpressions;
using System.Text.Unicode;
using Cavra.Actors.Hosts.Diffs;

namespace Cavra.Actors.Hosts.FileEdits;

/// <summary>
/// A file that a step has opened for editing. The step's output is a header and the masked text, which the server can mask again like any other.
/// </summary>
/// <param name="Edit">The command that changes this version, still without a patch.</param>
/// <param name="Text">The content, with <see cref="SecretPlaceholders"/>.</param>
public sealed record OpenedFile(FileEditCommand Edit, string Text)
{
    /// <summary>Stands for a file's own asterisk where that could be taken for a part of a mask. Unicode reserves it for internal use.</summary>
    private const char LiteralAsterisk = '\uFDD0';

    /// <summary>The user that has to write the file, or null for the one that opened it.</summary>
    public string? Writer { get; init; }

    /// <summary>Whether the host can save no copy, so that the reversed patch is the rollback.</summary>
    public bool ShouldUndoWithPatch { get; init; }

    /// <summary>Whether every user of the host can read the file. Otherwise, a patch reveals only the changed lines.</summary>
    public bool IsPublic { get; init; }

    /// <summary>Whether it is a credential file, of which a patch reveals only what was typed.</summary>
    public bool HasCredentials { get; init; }

    /// <summary>Converts what <c>open.sh</c> printed to the step's output.</summary>
    /// <param name="hideSecrets">Replaces each line's part of each secret with a NUL character.</param>
    public static string FormatOutput(ReadOnlySpan<byte> report, Func<string, string> hideSecrets, Func<string, bool> isCredentialFile)
    {
        var start = report.IndexOf((byte)'\n') + 1;
        var content = report[start..];
        var isLatin1 = !Utf8.IsValid(content);
        var text = hideSecrets((isLatin1 ? Encoding.Latin1 : Encoding.UTF8).GetString(content));
        // Text that has a meaning in an edit is preserved like a secret.
        text = SecretPlaceholders.Pattern.Replace(text, "\0").Replace(LiteralAsterisk, '\0');
        text = AmbiguousRegex.Replace(text, run => run.Value.Replace('*', LiteralAsterisk)).Replace("\0", "***", StringComparison.Ordinal);
        var header = Encoding.UTF8.GetString(report[..start]);
        if (isCredentialFile(header.Split(" path=", 2)[^1].TrimEnd('\n')))
            header = string.Join(" public=never ", header.Split([" public=yes ", " public=no "], 2, StringSplitOptions.None));
        return FormattableString.Invariant($"# lines={text.AsSpan().Count('\n')} encoding={(isLatin1 ? "latin1" : "utf8")} {header}{text}");
    }

    /// <summary>Returns null if the output is incomplete, or if masking it again has joined lines.</summary>
    public static OpenedFile? Parse(string output)
    {
        if (HeaderRegex.Match(output) is not { Success: true, Groups: var fields } header)
            return null;
        var count = 0;
        var text = MaskRegex.Replace(output[header.Length..], _ => SecretPlaceholders.Format(++count)).Replace(LiteralAsterisk, '*');
        if (text.AsSpan().Count('\n') != int.Parse(fields["lines"].Value, CultureInfo.InvariantCulture))
            return null;
        var edit = new FileEditCommand(FileEditAction.Edit, Enum.Parse<EditedKind>(fields["kind"].Value, ignoreCase: true), fields["path"].Value)
        {
            Version = fields["version"].Value,
            IsLatin1 = fields["latin1"].Success,
            Source = fields["source"].Success ? fields["source"].Value : null,
        };
        return new(edit, text)
        {
            Writer = fields["writer"].Success ? fields["writer"].Value : null,
            ShouldUndoWithPatch = fields["patch"].Success,
            IsPublic = fields["public"].Success,
            HasCredentials = fields["credentials"].Success,
        };
    }

    /// <summary>Returns the output, or its start, without the parts that only Cavra needs.</summary>
    public static string RemoveHeader(string output) => output[HeaderRegex.Match(output).Length..].Replace(LiteralAsterisk, '*');

    /// <summary>Returns whether the output, or its start, is that of a file that every user of the host can read.</summary>
    public static bool IsPublicOutput(string output) => HeaderRegex.Match(output).Groups["public"].Success;

    /// <summary>Returns the command that gives the file this text. Its patch is empty if nothing differs.</summary>
    public FileEditCommand CreateEdit(string text)
    {
        var patch = UnifiedDiff.FormatHunks(Text, KeepConventions(text), IsPublic);
        return Edit with { Patch = HasCredentials ? CredentialPatchMasker.Mask(patch) : patch };
    }

    /// <summary>Takes back what editors change unasked. Removing every CR, or only the byte order mark, is a repair and stays.</summary>
    private string KeepConventions(string text)
    {
        const char ByteOrderMark = '\uFEFF';
        text = text.TrimStart(ByteOrderMark).Insert(0, Text.StartsWith(ByteOrderMark) && text != Text[1..] ? $"{ByteOrderMark}" : "");
        if (Edit.Kind == EditedKind.Crontab && text is [.., not '\n'])
            text += "\n";
        var returns = Text.AsSpan().Count("\r\n");
        var withoutReturns = text.Replace("\r\n", "\n", StringComparison.Ordinal);
        if (returns == 0 || withoutReturns == text)
            return withoutReturns;
        return returns == Text.AsSpan().Count('\n') ? withoutReturns.Replace("\n", "\r\n", StringComparison.Ordinal) : text;
    }

    private static BoundedRegex AmbiguousRegex => field ??= new(@"[*\0]{3,}|\*\0|\0\*", limitMs: 5000);

    private static BoundedRegex MaskRegex => field ??= new(@"\*{3,}", limitMs: 5000);

    private static BoundedRegex HeaderRegex => field ??= new(
        """
        ^\#\ lines=(?<lines>[0-9]{1,7})\ encoding=(utf8|(?<latin1>latin1))\ kind=(?<kind>file|unit|crontab)\ version=(?<version>\w+)
        \ writer=(-|(?<writer>\S+))\ undo=(copy|(?<patch>patch))\ public=(no|(?<public>yes)|(?<credentials>never))
        \ source=(-|(?<source>\S+))\ path=(?<path>.+)\n
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture, limitMs: 5000);
}
