using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Hosts.FileEdits;
using Cavra.Actors.Runbooks;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations.Requests;

internal sealed record ShellFields : IApiRequest, IValidatableObject
{
    private const string InvalidPathMessage = "must be an absolute path without control characters or '{{'";

    [Required, Name(64), Description("Your name for the shell")]
    public string Name { get; init; } = "";

    [Range(1, long.MaxValue), Description("The run ID")]
    public long? AfterRun { get; init; }

    [Range(1, int.MaxValue), Description("The step of that run after which the shell continues (default: 1)")]
    public int AfterStep { get; init; } = 1;

    [Range(0, byte.MaxValue), Description("The value of $? (default: the exit code of the previous command in this request)")]
    public int? Status { get; init; }

    [MaxLength(CommandFields.MaxPathLength), Description("The absolute path at which the shell's first line starts (default: where the shell was)")]
    public string? Directory { get; init; }

    [MaxLength(CommandFields.MaxPathLength), Description("The user's home directory, for previews after a cd")]
    public string? Home { get; init; }

    [Description("Whether approved commands get the variables of the user's login profile")]
    public bool Login { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (IsInvalidPath(Directory)) yield return new(InvalidPathMessage, ["directory"]);
        if (IsInvalidPath(Home)) yield return new(InvalidPathMessage, ["home"]);
    }

    public ShellLineRef ToShellLine() =>
        new(Name) { AfterRun = AfterRun, AfterStep = AfterStep, Status = Status, Directory = Directory, Home = Home, IsLogin = Login };

    private static bool IsInvalidPath(string? path) =>
        path is not null && (!path.StartsWith('/') || path.Any(char.IsControl) || path.Contains("{{", StringComparison.Ordinal));
}

internal record OpenFileFields : IApiRequest
{
    [Description("The type of file to edit (default: file). Changing a unit reloads systemd")]
    public EditedKind Kind { get; init; } = EditedKind.File;

    [MaxLength(FileEditCommand.MaxPathLength), Description("The path of the file, or the user of the crontab")]
    public string Path { get; init; } = "";

    public FileEditCommand ToOpen() => new(FileEditAction.Open, Kind, Path);
}

internal sealed record EditFileFields : OpenFileFields
{
    [Required, Name(64), Description("The version that 'open' reported, or 'new'. No other version is changed")]
    public string Version { get; init; } = "";

    [Required, MaxLength(AdHocCommand.MaxTextLength), Description("The hunks of a unified diff, with <cavra-hidden-N> in place of the Nth mask")]
    public string Patch { get; init; } = "";

    [AllowedValues("utf8", "latin1"), Description("The encoding that 'open' reported (default: utf8)")]
    public string? Encoding { get; init; }

    [Name(FileEditCommand.MaxPathLength), Description("The vendor's unit that 'open' reported, if any")]
    public string? Source { get; init; }

    [AllowedValues("copy", "patch"), Description("The rollback that 'open' reported: a saved copy (default), or the reversed patch")]
    public string? Undo { get; init; }

    public FileEditCommand ToEdit() =>
        ToOpen() with { Action = FileEditAction.Edit, Version = Version, Patch = Patch, IsLatin1 = Encoding == "latin1", Source = Source };
}
