using System.Text.RegularExpressions;
using Cavra.Actors.Importers.Ansible;
using Cavra.Actors.Importers.Rundeck;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Importers;

/// <summary>A runbook converted from another tool's file, with the parts that could not be converted.</summary>
/// <param name="Text">The runbook's YAML, validated by the loader.</param>
/// <param name="MissingParts">The parts that were not imported, in source order.</param>
/// <param name="UsedRunbookIds">The IDs of the runbooks that it uses. Their existence is not checked.</param>
internal sealed record ImportedRunbook(string Text, IReadOnlyList<MissingPart> MissingParts, IReadOnlyList<string> UsedRunbookIds)
{
    /// <summary>The maximum size of a file to import, in bytes.</summary>
    internal const int MaxBytes = 8 << 20;

    /// <summary>Whether the tasks of an Ansible playbook were converted, although the playbook could also run unchanged.</summary>
    internal bool IsConvertedPlaybook { get; private init; }

    /// <summary>Converts a file to a runbook, detecting its format from the content.</summary>
    /// <param name="file">The file name, used in titles and comments.</param>
    /// <param name="id">The runbook ID, or null to derive it from the title.</param>
    /// <param name="location">The location of a playbook to run unchanged, or null to convert the file's steps.</param>
    /// <exception cref="ImportException">The file cannot be converted to a runbook.</exception>
    internal static ImportedRunbook FromSourceFile(string file, string text, string? id = null, PlaybookLocation? location = null)
    {
        try
        {
            text = text.ReplaceLineEndings("\n");
            var draft = location is null ? ParseDraft(file, text) : ParseUnchangedPlaybook(text, location);
            draft.Id = id ?? CreateIdFromTitle(draft.Title);
            InputDefaultNormalizer.NormalizeDefaults(draft);
            var yaml = DraftRepairer.RepairAndSerialize(draft);
            var uses = draft.Steps.Select(s => s.UsedRunbookId).OfType<string>().Distinct(StringComparer.Ordinal);
            return new ImportedRunbook(yaml, [.. draft.MissingParts.OrderBy(m => m.Line)], [.. uses])
            {
                IsConvertedPlaybook = draft.IsConvertedPlaybook,
            };
        }
        catch (RegexMatchTimeoutException)
        {
            throw new ImportException(ImportException.TooLarge, 0, "parsing the file timed out; split the file and import each part");
        }
    }

    private static RunbookDraft ParseUnchangedPlaybook(string text, PlaybookLocation location) =>
        ImportDialect.Read(text) is RawList plays && AnsiblePlaybookImporter.IsPlaybook(plays)
            ? UnchangedPlaybookImporter.Import(plays, location)
            : throw new ImportException(ImportException.UnknownFormat, 1, "--connector ansible requires an Ansible playbook (a list of plays)");

    private static RunbookDraft ParseDraft(string file, string text)
    {
        if (string.IsNullOrWhiteSpace(text)) throw new ImportException(ImportException.UnknownFormat, 0, "the file is empty");
        if (text.AsSpan().TrimStart().StartsWith("<")) return RundeckJobImporter.ImportJob(RundeckXmlParser.ParseJobs(text), file);
        if (AnsibleAdHocImporter.IsAdHocCommandList(text)) return AnsibleAdHocImporter.Import(text, file);
        var root = ImportDialect.Read(text);
        // Accept a single job or play that is not wrapped in a list.
        var list = root is RawMap ? new RawList(root.Line, [root]) : root as RawList;
        if (list is not null && RundeckJobImporter.IsJobList(list)) return RundeckJobImporter.ImportJob(list, file);
        if (list is not null && AnsiblePlaybookImporter.IsPlaybook(list)) return AnsiblePlaybookImporter.Import(list, file);
        throw new ImportException(ImportException.UnknownFormat, root?.Line ?? 1,
            "unrecognized file format; expected a Rundeck job (YAML or XML), an Ansible playbook, a list of ansible commands or an AWX export");
    }

    /// <summary>Derives a runbook ID from a title.</summary>
    internal static string CreateIdFromTitle(string title)
    {
        var words = string.Concat(title.Where(c => char.GetUnicodeCategory(c) != UnicodeCategory.NonSpacingMark).Select(ToAsciiOrSpace))
            .Split(' ', StringSplitOptions.RemoveEmptyEntries);
        var id = "rb-" + (words.Length == 0 ? "imported" : string.Join('-', words));
        return id.Length > 64 ? id[..64].TrimEnd('-') : id;
    }

    // Strips diacritics from European letters. A lookup table is needed because the runtime has no culture data.
    private static char ToAsciiOrSpace(char c)
    {
        const string accented = "àáâãäåāăąçćčďđèéêëēėęěğģìíîïīįıķłļľñńņňòóôõöøōőřśşšșťţțùúûüūůűųýÿźżž";
        const string plain = "aaaaaaaaacccddeeeeeeeeggiiiiiiiklllnnnnoooooooorsssstttuuuuuuuuyyzzz";
        var lower = char.ToLowerInvariant(c);
        return char.IsAsciiLetterOrDigit(lower)
            ? lower
            : accented.IndexOf(lower, StringComparison.Ordinal) is >= 0 and var index ? plain[index] : ' ';
    }
}
