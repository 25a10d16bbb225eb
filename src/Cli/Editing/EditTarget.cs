using Cavra.Actors.Hosts.FileEdits;

namespace Cavra.Actors.Cli.Editing;

/// <summary>What a user has asked to edit on a host.</summary>
/// <param name="Path">The file as it was named, or the user of a crontab.</param>
/// <param name="User">The user that opens it. Null means the login user, or root if that is necessary.</param>
internal sealed record EditTarget(EditedKind Kind, string Path, string? User)
{
    private static readonly string[] UnitSuffixes = [".service", ".socket", ".timer", ".path", ".mount", ".automount", ".swap", ".slice", ".target"];

    /// <param name="directory">The working directory, or null for the login directory.</param>
    internal static EditTarget ForFile(string path, string? user, string? directory = null)
    {
        if (directory is not null && path is not ['/' or '~', ..])
            path = $"{directory}/{path}";
        if (path is ['~', not '/', ..] or [.., '/'] or "" or "~")
            throw new CliFailureException($"'{path}' does not name a file. Write its full path.", ExitCodes.Usage);
        var names = path.TrimStart('~').Split('/').Where(name => name is not ("" or "."));
        return new(EditedKind.File, (path.StartsWith('/') ? "/" : "./") + string.Join('/', names), user);
    }

    /// <summary>Returns what a command would open in an editor, or null if it starts none.</summary>
    /// <param name="argv">The command, without sudo.</param>
    internal static EditTarget? FromCommand(IReadOnlyList<string> argv, string? sudoUser, string? directory)
    {
        if (argv.Count == 0 || argv.Any(word => word is "--version" or "--help"))
            return null;
        string[] arguments = [.. argv.Skip(1)];
        return (System.IO.Path.GetFileName(argv[0]), arguments) switch
        {
            ("vi" or "vim" or "nvim" or "nano" or "pico" or "emacs" or "mcedit" or "editor", _) => ForEditor(arguments, sudoUser, directory),
            ("sudoedit", ["-u", var user, .. var rest]) => ForEditor(rest, user, directory),
            ("sudoedit", _) => ForEditor(arguments, sudoUser ?? "root", directory),
            ("visudo", []) => ForFile("/etc/sudoers", "root"),
            ("visudo", ["-f" or "--file", _] or [[not '-', ..]]) => ForFile(arguments[^1], "root", directory),
            ("crontab", ["-e"]) => new(EditedKind.Crontab, sudoUser ?? "", sudoUser),
            ("crontab", ["-e", "-u", _] or ["-eu", _]) => new(EditedKind.Crontab, arguments[^1], sudoUser ?? "root"),
            ("crontab", ["-u", var owner, "-e"]) => new(EditedKind.Crontab, owner, sudoUser ?? "root"),
            ("systemctl", _) when Array.Find(arguments, word => !word.StartsWith('-')) == "edit" => ForUnit(arguments),
            _ => null,
        };
    }

    private static EditTarget? ForEditor(string[] arguments, string? user, string? directory)
    {
        // With these options, the editor runs a script and needs no terminal.
        if (arguments.Any(word => word is "-es" or "-Es" or "--batch" or "--headless"))
            return null;
        return Array.FindAll(arguments, word => word is not ['-' or '+', ..]) is [var path]
            ? ForFile(path, user, directory)
            : throw new CliFailureException("name exactly one file, which then opens in your own editor.", ExitCodes.Usage);
    }

    /// <summary>Everyone can normally read a unit, so opening it needs no approval for root.</summary>
    private static EditTarget? ForUnit(string[] arguments)
    {
        if (arguments.Contains("--stdin"))
            return null;
        var words = Array.FindAll(arguments, word => word is not ("--full" or "-l" or "--force" or "-f" or "--system" or "--no-pager"));
        if (words is not ["edit", [not '-', ..] unit])
            throw new CliFailureException("use `systemctl edit [--full] UNIT`, or edit the unit's file by its path.", ExitCodes.Usage);
        var path = $"{FileEditCommand.UnitDirectory}/{unit}";
        if (!UnitSuffixes.Contains(System.IO.Path.GetExtension(unit)))
            path += ".service";
        return new(EditedKind.Unit, arguments.Any(word => word is "--full" or "-l") ? path : $"{path}.d/override.conf", User: null);
    }
}
