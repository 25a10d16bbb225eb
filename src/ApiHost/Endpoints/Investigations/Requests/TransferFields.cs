using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Application.Validation;
using Cavra.Actors.Databases;
using Cavra.Actors.Hosts.Copying;
using Cavra.Actors.Kubernetes;
using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Databases;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Investigations.Requests;

/// <summary>A fixed number of lowercase hex digits, such as a digest or the ID of an upload.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class HexAttribute(int length) : MaxLengthAttribute(length)
{
    public override bool IsValid(object? value) => value is string text && text.Length == Length && text.All(char.IsAsciiHexDigitLower);

    public override string FormatErrorMessage(string name) => $"must be {Length} lowercase hex digits";
}

internal record FilePlaceFields : IApiRequest, IValidatableObject
{
    private const int MaxPodLength = 253;
    private const string InvalidNameMessage = "must consist of lowercase letters, digits, '-' and '.'";

    [Required, MaxLength(CommandFields.MaxPathLength), Description("The file's absolute path on the host, or its path in the pod")]
    public string? Path { get; init; }

    [Name(MaxPodLength), Description("The pod in the command's cluster and namespace, instead of hosts")]
    public string? Pod { get; init; }

    [Name(MaxPodLength), Description("The pod's container (default: the one that kubectl selects)")]
    public string? Container { get; init; }

    public virtual IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (IsInvalidName(Pod)) yield return new(InvalidNameMessage, ["pod"]);
        if (IsInvalidName(Container)) yield return new(InvalidNameMessage, ["container"]);
        if (Container is not null && Pod is null) yield return new("requires 'pod'", ["container"]);
        if (Path is null) yield break;
        if (Pod is not null && (Path.Any(char.IsControl) || Path.Split('/').Contains("..")))
            yield return new("must be a path without '..' or control characters", ["path"]);
        if (Pod is null && FileCopyCommand.NormalizePath(Path) is null)
            yield return new("must be the absolute path of a file, without '..' or control characters", ["path"]);
    }

    public FileCopy ToPlace()
    {
        if (Path is null) return new("");
        return Pod is null ? new(FileCopyCommand.NormalizePath(Path) ?? "") : new(Path) { Pod = Pod, Container = Container };
    }

    private static bool IsInvalidName(string? name) =>
        name is not null && !name.Split('.').All(part => KubernetesCluster.IsValidName(part, MaxPodLength));
}

internal sealed record UploadFields : FilePlaceFields
{
    [Required, Hex(UploadedFile.IdLength), Description("The ID under which you stored the content with PUT /api/v1/uploads/{id}")]
    public string Id { get; init; } = "";

    [MaxLength(InputFile.MaxNameLength), Description("The original file name, which approvers see")]
    public string Name { get; init; } = "file";

    [Required, Range(0, FileCopy.MaxBytes), Description("The size in bytes")]
    public int? Size { get; init; }

    [Required, Hex(64), Description("The SHA-256 hash of the content, in lowercase hex")]
    public string Sha256 { get; init; } = "";

    [Name(3), Description("The permissions of a new file before the umask applies (default: 644)")]
    public string Mode { get; init; } = "644";

    public override IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        var errors = new FieldErrors();
        if (!InputFile.IsValidFileName(Name)) errors.Fail("name", "must be a file name without a directory or control characters");
        // A worker checks the hash along with the last chunk, and an empty file has none.
        if (Size == 0 && Sha256 != Convert.ToHexStringLower(SHA256.HashData([])))
            errors.Fail("sha256", "must be the hash of an empty file if the size is 0");
        if (Mode is not [>= '4' and <= '7', >= '0' and <= '7', >= '0' and <= '7'])
            errors.Fail("mode", "must be three octal digits that let the owner read the file");
        return base.Validate(validationContext).Concat(errors);
    }

    public FileCopy ToUpload() => ToPlace() with { Upload = new(Id, Name, Size ?? 0, Sha256, Mode) };
}

internal sealed record LocalFileFields : IApiRequest
{
    [Required, Hex(UploadedFile.IdLength), Description("The ID of the archive in PUT /api/v1/uploads/{id}")]
    public string Id { get; init; } = "";

    [Required, Range(1, LocalFiles.MaxBytes), Description("The size in bytes")]
    public int Size { get; init; }

    [Required, Hex(64), Description("The SHA-256 hash of the archive, in lowercase hex")]
    public string Sha256 { get; init; } = "";

    public LocalFiles ToFiles() => new(Id, Size, Sha256);
}

internal sealed record PipedInputFields : IApiRequest
{
    [Required, Hex(UploadedFile.IdLength), Description("The ID of the content in PUT /api/v1/uploads/{id}")]
    public string Id { get; init; } = "";

    [Required, Range(1, FileCopy.MaxBytes), Description("The size in bytes")]
    public int Size { get; init; }

    [Required, Hex(64), Description("The SHA-256 hash of the content, in lowercase hex")]
    public string Sha256 { get; init; } = "";

    public PipedInput ToInput() => new(Id, Size, Sha256);
}

internal sealed record SqlSecretFields : IApiRequest, IValidatableObject
{
    [Required, Hex(UploadedFile.IdLength), Description("The ID of the upload in PUT /api/v1/uploads/{id}")]
    public string Id { get; init; } = "";

    [Required, Range(SqlSecretBundle.KeyBytes + 1, SqlSecretBundle.MaxBytes), Description("The upload's size in bytes")]
    public int Size { get; init; }

    [Required, Hex(64), Description("The HMAC-SHA256 of what follows the key, in lowercase hex")]
    public string Digest { get; init; } = "";

    [Required, NameList(SqlSecretBundle.MaxSecrets, SqlSecretBundle.MaxNameLength), Description("The values' names, in their order")]
    public string[]? Names { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (Names is null) yield break;
        var areValid = Names.Length > 0 && Names.All(SqlSecretBundle.IsValidName) && Names.Distinct(StringComparer.Ordinal).Count() == Names.Length;
        if (!areValid) yield return new("must be one or more different names of letters, digits and underscores", ["names"]);
    }

    public SqlSecrets ToSecrets() => new(Id, Size, Digest, [.. Names ?? []]);
}

internal sealed record FolderFields : IApiRequest, IValidatableObject
{
    [Required, Name(180), Description("The directory's name")]
    public string? Name { get; init; }

    [Required, Hex(64), Description("The SHA-256 digest of the archive, in lowercase hex")]
    public string Sha256 { get; init; } = "";

    [Name(UploadedFile.IdLength), Description("The ID of the archive in PUT /api/v1/uploads/{id}. Omit it for a stored archive")]
    public string? Id { get; init; }

    [Range(1, FileCopy.MaxBytes), Description("With 'id', the archive's size in bytes")]
    public int? Size { get; init; }

    [Name(64), Description("The Git commit that the directory is checked out at")]
    public string? Commit { get; init; }

    [NameList(CommandFolder.MaxListedPaths, CommandFields.MaxPathLength), Description("The files that differ from the commit")]
    public ImmutableArray<string> Uncommitted { get; init; } = [];

    [NameList(CommandFolder.MaxListedPaths, CommandFields.MaxPathLength), Description("The paths that the archive leaves out")]
    public ImmutableArray<string> Omitted { get; init; } = [];

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (Name is not null && !InputFile.IsValidFileName(Name)) yield return new("must be a name without slashes", ["name"]);
        if (Commit is not null && !Commit.All(char.IsAsciiHexDigitLower)) yield return new("must be a commit ID in lowercase hex", ["commit"]);
        if (Id is not null && !UploadedFile.IsValidId(Id)) yield return new($"must be {UploadedFile.IdLength} lowercase hex digits", ["id"]);
        if (Id is not null && Size is null) yield return new("is required with 'id'", ["size"]);
        if (Id is null && Size is not null) yield return new("requires 'id'", ["size"]);
    }

    public CommandFolder ToFolder() =>
        new(Name ?? "", Sha256) { UploadId = Id, Size = Size ?? 0, Commit = Commit, Uncommitted = Uncommitted, Omitted = Omitted };
}
