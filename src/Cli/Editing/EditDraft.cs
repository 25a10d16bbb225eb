using System.Security.Cryptography;
using System.Text.Unicode;
using Cavra.Actors.Cli.Connection;
using Cavra.Actors.Cli.Login;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Installation.Files;

namespace Cavra.Actors.Cli.Editing;

/// <summary>The private local file that the editor works on, and the text that it started from. Both outlast a failed run or a killed CLI.</summary>
internal sealed class EditDraft
{
    private const int MaxNameLength = 100;
    private readonly string _folder;
    private readonly OpenedFile _file;

    internal EditDraft(ApiCommandContext call, string host, OpenedFile file)
    {
        var settings = Path.GetDirectoryName(new ContextStore(call.Context).FilePath)
            ?? throw new CliFailureException("cannot keep a draft, because neither HOME nor XDG_CONFIG_HOME is set.");
        var key = SHA256.HashData(Encoding.UTF8.GetBytes($"{call.Api.Target.BaseUrl}\n{host}\n{file.Edit.Subject}"));
        _folder = Path.Combine(settings, "drafts", Convert.ToHexStringLower(key, 0, 8));
        _file = file;
        // Editors choose their syntax by the name. It comes from the host, so it is reduced to harmless characters.
        var name = file.Edit.Kind == EditedKind.Crontab ? "crontab" : Path.GetFileName(file.Edit.Path).TrimEnd('.').PadRight(1, '_');
        var characters = name.TakeLast(MaxNameLength).Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' ? c : '_');
        FilePath = Path.Combine(_folder, string.Concat(characters));
    }

    internal string FilePath { get; }

    private string OriginalPath => FilePath + ".orig";

    /// <summary>Returns an earlier draft with changes that the file lacks, or null.</summary>
    internal (string Original, string Text)? FindEarlier()
    {
        if (!File.Exists(FilePath) || !File.Exists(OriginalPath))
            return null;
        var original = Encoding.UTF8.GetString(File.ReadAllBytes(OriginalPath));
        var text = Read() ?? UserTextFileReader.Decode(FilePath, File.ReadAllBytes(FilePath));
        return text == original || _file.CreateEdit(text).Patch.Length == 0 ? null : (original, text);
    }

    internal void Write(string text)
    {
        PrivateFile.CreateFolder(_folder);
        PrivateFile.WriteAtomically(FilePath, text);
        PrivateFile.WriteAtomically(OriginalPath, _file.Text);
    }

    /// <summary>Returns null if the editor has removed the draft, or has not saved it as UTF-8 text.</summary>
    internal string? Read()
    {
        if (!File.Exists(FilePath))
            return null;
        var bytes = File.ReadAllBytes(FilePath);
        return Utf8.IsValid(bytes) && !bytes.Contains((byte)0) ? Encoding.UTF8.GetString(bytes) : null;
    }

    /// <summary>Renames a draft that is not continued, and returns its new path.</summary>
    internal string SetAside(DateTimeOffset now)
    {
        var path = FormattableString.Invariant($"{FilePath}.{now:yyyyMMdd-HHmmss-fff}");
        File.Move(FilePath, path);
        return path;
    }

    internal void Delete()
    {
        if (!Directory.Exists(_folder))
            return;
        File.Delete(FilePath);
        File.Delete(OriginalPath);
        if (!Directory.EnumerateFileSystemEntries(_folder).Any())
            Directory.Delete(_folder);
    }
}
