using System.Text.RegularExpressions;
using Cavra.Actors.Importers.Ansible;
using Cavra.Actors.Importers.Rundeck;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers;

/// <summary>A runbook that is made of another tool's file, and the parts of that file which it does not have.</summary>
/// <param name="Text">The runbook, good for the loader.</param>
/// <param name="Missing">The parts, in the order of the file.</param>
/// <param name="Uses">Runbooks that it uses. Nobody has looked whether they exist.</param>
internal sealed record ImportedRunbook(string Text, IReadOnlyList<MissingPart> Missing, IReadOnlyList<string> Uses)
{
    /// <summary>Largest file, in bytes.</summary>
    internal const int MaxBytes = 8 << 20;

    /// <summary>Reads a file; its format is found by the content.</summary>
    /// <param name="file">Its name, for titles and comments.</param>
    /// <param name="text">Its text.</param>
    /// <param name="id">The runbook's id, or null for one made of the title.</param>
    /// <exception cref="ImportException">It can become no runbook.</exception>
    internal static ImportedRunbook Of(string file, string text, string? id = null)
    {
        try
        {
            var draft = Read(file, text.ReplaceLineEndings("\n"));
            draft.Id = id ?? IdOf(draft.Title);
            DefaultValues.Settle(draft);
            var written = DraftCheck.Settle(draft);
            var uses = draft.Steps.Select(s => s.Use).OfType<string>().Distinct(StringComparer.Ordinal);
            return new ImportedRunbook(written, [.. draft.Missing.OrderBy(m => m.Line)], [.. uses]);
        }
        catch (RegexMatchTimeoutException)
        {
            throw new ImportException(ImportException.TooLarge, 0, "parsing the file timed out; split the file and import each part");
        }
    }

    private static RunbookDraft Read(string file, string text)
    {
        if (string.IsNullOrWhiteSpace(text)) throw new ImportException(ImportException.UnknownFormat, 0, "the file is empty");
        if (text.AsSpan().TrimStart().StartsWith("<")) return RundeckJob.Read(RundeckXml.Read(text), file);
        if (AdHocCommands.IsOne(text)) return AdHocCommands.Read(text, file);
        var root = ImportDialect.Read(text);
        // One job or play without its list.
        var list = root is RawMap ? new RawList(root.Line, [root]) : root as RawList;
        if (list is not null && RundeckJob.IsOne(list)) return RundeckJob.Read(list, file);
        if (list is not null && AnsiblePlaybook.IsOne(list)) return AnsiblePlaybook.Read(list, file);
        throw new ImportException(ImportException.UnknownFormat, root?.Line ?? 1,
            "unrecognized file format; expected a Rundeck job (YAML or XML), an Ansible playbook, a list of ansible commands or an AWX export");
    }

    /// <summary>The id of the runbook that is made of something with this title.</summary>
    internal static string IdOf(string title)
    {
        var words = string.Concat(title.Where(c => char.GetUnicodeCategory(c) != UnicodeCategory.NonSpacingMark).Select(Letter))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var id = "rb-" + (words.Length == 0 ? "imported" : string.Join('-', words));
        return id.Length > 64 ? id[..64].TrimEnd('-') : id;
    }

    // Letters with marks, as the languages of Europe have them, without their marks. The runtime knows no culture that could do it.
    private static char Letter(char c)
    {
        const string marked = "àáâãäåāăąçćčďđèéêëēėęěğģìíîïīįıķłļľñńņňòóôõöøōőřśşšșťţțùúûüūůűųýÿźżž";
        const string plain = "aaaaaaaaacccddeeeeeeeeggiiiiiiiklllnnnnoooooooorsssstttuuuuuuuuyyzzz";
        var small = char.ToLowerInvariant(c);
        return char.IsAsciiLetterOrDigit(small) ? small : marked.IndexOf(small, StringComparison.Ordinal) is >= 0 and var at ? plain[at] : ' ';
    }
}
