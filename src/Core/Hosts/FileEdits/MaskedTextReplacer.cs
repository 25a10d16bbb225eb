using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.Hosts.FileEdits;

/// <summary>Replaces a passage of an opened file for a caller who has read it as ordinary output, with <c>***</c> for each secret.</summary>
public static class MaskedTextReplacer
{
    private const string Mask = "***";
    private const int SearchLimitMs = 5000;

    /// <summary>Returns the new text, or null and what is wrong with the passage. An empty passage appends.</summary>
    public static string? Replace(string text, string passage, string replacement, out string problem)
    {
        problem = "must occur exactly once in the file. Read it again, and include more lines if necessary";
        if (passage.Length == 0)
            return text is [.., not '\n'] ? $"{text}\n{replacement}" : text + replacement;
        if (FindOnly(text, passage) is not { } match)
            return null;
        var masks = match.Groups["mask"].Captures.Select(capture => capture.Value).ToList();
        var parts = replacement.Split(Mask);
        if (parts.Length > 1 && masks.Exists(mask => mask != Mask))
        {
            problem = "must have as many masks (***) as its replacement. Remove a secret in an edit of its own";
            if (parts.Length != masks.Count + 1)
                return null;
            replacement = string.Concat(parts.Zip(masks.Append(""), (part, mask) => part + mask));
        }

        return text[..match.Index] + replacement + text[(match.Index + match.Length)..];
    }

    private static Match? FindOnly(string text, string passage)
    {
        if (passage.Length > AdHocCommand.MaxTextLength)
            return null;
        var parts = passage.Split(Mask).Select(part => string.Join("\r?\n", part.Split('\n').Select(Regex.Escape)));
        var pattern = string.Join($@"(?<mask>\*\*\*|{SecretPlaceholders.Pattern})", parts);
        try
        {
            // The second alternative skips the placeholders, whose text the caller has not seen.
            var search = new BoundedRegex($"(?<found>{pattern})|{SecretPlaceholders.Pattern}", RegexOptions.ExplicitCapture, SearchLimitMs);
            return search.Matches(text).Where(match => match.Groups["found"].Success).Take(2).ToList() is [var only] ? only : null;
        }
        catch (RegexMatchTimeoutException)
        {
            return null;
        }
    }
}
