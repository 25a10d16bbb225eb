using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Cavra.Actors.Hosts.Paths;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Hosts.FileEdits;

public enum FileEditAction
{
    Open,
    Edit,

    /// <summary>Takes an edit back with its reversed patch, where no copy can be saved.</summary>
    Revert,
}

public enum EditedKind
{
    File,

    /// <summary>A systemd unit or drop-in. systemd reloads after the write.</summary>
    Unit,

    Crontab,
}

/// <summary>
/// Opens or patches a text file on a host. Its text form is the command of an SSH step, so every view, digest and piece of evidence has the
/// changed lines. <c>FileEditEffects</c> describes it to policy, and <see cref="FileEditScript"/> runs it.
/// </summary>
/// <param name="Path">The file, or the user of a crontab. To open one, a relative path or an empty user is enough.</param>
public sealed partial record FileEditCommand(FileEditAction Action, EditedKind Kind, string Path)
{
    /// <summary>The version of a file that does not exist.</summary>
    public const string NewVersion = "new";

    public const string UnitDirectory = "/etc/systemd/system";

    public const int MaxPathLength = 1024;

    /// <summary>Leaves room for the longer header of a revert.</summary>
    private const int MaxTextLength = AdHocCommand.MaxTextLength - 16;

    private const string Prefix = "#!cavra ";

    // A request, its runbook and its plan share one string, which is therefore decoded once.
    private static readonly ConditionalWeakTable<string, FileEditCommand?> Decoded = [];

    /// <summary>The version that was opened. It says nothing about the file's secrets.</summary>
    public string Version { get; init; } = "";

    /// <summary>The hunks of a unified diff.</summary>
    public string Patch { get; init; } = "";

    /// <summary>Whether each character stands for one byte, because the file is not UTF-8.</summary>
    public bool IsLatin1 { get; init; }

    /// <summary>The vendor's unit that the patch applies to, if the file starts as its copy.</summary>
    public string? Source { get; init; }

    public string Subject => Kind == EditedKind.Crontab ? $"crontab {Path}".TrimEnd() : Path;

    public string Label => $"{Action.ToWireName()} {Subject}";

    public Encoding Encoding => IsLatin1 ? Encoding.Latin1 : Encoding.UTF8;

    /// <summary>Returns null unless the text is exactly what <see cref="Format"/> returns for a valid command.</summary>
    public static FileEditCommand? Parse(string? text) =>
        text?.StartsWith(Prefix, StringComparison.Ordinal) == true ? Decoded.GetValue(text, Decode) : null;

    private static FileEditCommand? Decode(string text)
    {
        if (TextRegex.Match(VisibleText.Unescape(text)) is not { Success: true, Groups: var parts })
            return null;
        var action = Enum.Parse<FileEditAction>(parts["action"].Value, ignoreCase: true);
        var kind = parts["kind"].Success ? Enum.Parse<EditedKind>(parts["kind"].Value, ignoreCase: true) : EditedKind.File;
        var command = new FileEditCommand(action, kind, parts["path"].Value)
        {
            Version = parts["version"].Value,
            IsLatin1 = parts["latin1"].Success,
            Source = parts["source"].Success ? parts["source"].Value : null,
            Patch = parts["patch"].Value,
        };
        return command.FindProblem() is null && command.Format() == text ? command : null;
    }

    public string Format()
    {
        var title = Prefix + (Kind == EditedKind.Unit ? $"{Action.ToWireName()} unit {Path}" : Label);
        if (Action == FileEditAction.Open)
            return VisibleText.Escape(title);
        List<string> lines = [title, $"# version: {Version}"];
        if (IsLatin1)
            lines.Add("# encoding: latin1");
        if (Source is not null)
            lines.Add($"# starts as a copy of: {Source}");
        if (Kind == EditedKind.Unit)
            lines.Add("# then: systemctl daemon-reload");
        return VisibleText.Escape(string.Join('\n', lines.Append(Patch)));
    }

    /// <summary>Returns the text without the parts that only Cavra needs.</summary>
    public string FormatForPeople() => Format()[Prefix.Length..].Replace($"\n# version: {Version}\n", "\n", StringComparison.Ordinal);

    /// <summary>Returns why the command is invalid, or null.</summary>
    public string? FindProblem()
    {
        var pathProblem = FindPathProblem();
        if (pathProblem is not null || Action == FileEditAction.Open)
            return pathProblem;
        if (Version != NewVersion && (Version.Length != 16 || !Version.All(char.IsAsciiHexDigitLower)))
            return "the version must be the one that opening the file reported";
        if (Source is not null && (Kind != EditedKind.Unit || HostPaths.Normalize(Source) != Source))
            return "the source must be the one that opening the unit reported";
        if (Action == FileEditAction.Edit && Format().Length > MaxTextLength)
            return "the diff is larger than 32 KiB. Make several edits, or upload the file with cavra cp";
        if (FilePatch.Parse(Patch) is not { } patch)
            return "the patch must consist of the hunks of a unified diff, without file names or NUL characters";
        var foreignLines = patch.Hunks.SelectMany(hunk => hunk.Lines).Where(line => IsLatin1 && line.Text.Any(c => c > byte.MaxValue));
        return foreignLines.Select(line => $"line {line.Number} has a character that the file's encoding, Latin-1, lacks").FirstOrDefault()
            ?? SecretPlaceholders.FindProblem(patch);
    }

    /// <summary>Returns the command that takes this edit back, or null if the edit removes a secret.</summary>
    public FileEditCommand? Reverse()
    {
        var revert = this with { Action = FileEditAction.Revert, Patch = FilePatch.Parse(Patch)!.FormatReversed() };
        return revert.FindProblem() is null ? revert : null;
    }

    private string? FindPathProblem()
    {
        if (Kind == EditedKind.Crontab)
            return UserRegex().IsMatch(Path) || (Action, Path) is (FileEditAction.Open, "") ? null : "a crontab needs the name of a user";
        if (Kind == EditedKind.Unit && !UnitPathRegex.IsMatch(Path))
            return $"the path must be that of a unit or drop-in in {UnitDirectory}";
        if (Path.Length > MaxPathLength || Path.Any(char.IsControl) || Path.EndsWith('/'))
            return $"the path must name a file, with at most {MaxPathLength} characters and no control characters";
        if (Action == FileEditAction.Open)
            return Path is ['/', ..] or ['.', '/', ..] ? null : "the path must start with / or ./";
        return HostPaths.Normalize(Path) == Path ? null : "the path must be the one that opening the file reported";
    }

    private static BoundedRegex TextRegex => field ??= new(
        """
        ^\#!cavra\ (?<action>open|edit|revert) (\ (?<kind>unit|crontab))? (\ (?<path>.+))?
        ( \n\#\ version:\ (?<version>.+)\n (?<latin1>\#\ encoding:.+\n)? (\#\ starts\ as\ a\ copy\ of:\ (?<source>.+)\n)? (\#\ then:.+\n)?
          (?<patch>(?s:.+)) )?\z
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture, limitMs: 5000);

    [GeneratedRegex(@"^[A-Za-z0-9_][A-Za-z0-9_.@-]{0,63}\z", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex UserRegex();

    private static BoundedRegex UnitPathRegex => field ??= new(
        "^" + UnitDirectory + @"/\w[\w:.@\\-]*(\.d/[\w.-]+\.conf)?\z", RegexOptions.ExplicitCapture);
}
