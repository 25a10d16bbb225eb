using System.ComponentModel;
using System.ComponentModel.DataAnnotations;
using Cavra.Actors.ApiHost.Http.Requests;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.ApiHost.Endpoints.Runbooks;

internal abstract record RunbookSearchQuery : PageQuery
{
    [Description("Search titles, IDs, owners, tags, descriptions, step names and target host names for these words")]
    public string? Text { get; init; }

    [Description("Set to true to list archived runbooks")]
    public bool Retired { get; init; }
}

internal sealed record RunbookListQuery : RunbookSearchQuery
{
    [AllowedValues("id", "best"), Description("Sort order. 'best' returns a single page with the best matches first")]
    public string? Order { get; init; }

    [NameList(200, 256), Description("Return only the runbooks with these IDs, even if they are archived (at most 200 IDs)")]
    public ImmutableArray<string> Id { get; init; } = [];
}

internal sealed record RunbookCatalogQuery : RunbookSearchQuery, IValidatableObject
{
    [Description("Filter by tag")]
    public string? Tag { get; init; }

    [Description("Filter by owner")]
    public string? Owner { get; init; }

    [Description("Filter by folder, including its subfolders")]
    public string? Folder { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (ParseOffset() is null) yield return new("must be the next_cursor value of the previous page", ["cursor"]);
    }

    public int? ParseOffset() => int.TryParse(Cursor ?? "0", NumberStyles.None, CultureInfo.InvariantCulture, out var offset) ? offset : null;
}

internal sealed record RunbookVersionQuery : IApiRequest
{
    [Range(1, int.MaxValue), Description("1, 2, ...")]
    public int? Version { get; init; }
}

internal sealed record RunbookSaveQuery : IApiRequest, IValidatableObject
{
    [NameList(8, 256)]
    [Description("A folder that the steps use, in the format PATH:SHA256. First upload the folder as an archive with POST /api/v1/input-files. Repeat this parameter for each folder")]
    public ImmutableArray<string> Folder { get; init; } = [];

    [Description("The location of the file whose name is the ID. A runbook that was saved from elsewhere is then not replaced")]
    public string? File { get; init; }

    [Description("Set to true to let the file replace such a runbook")]
    public bool Replace { get; init; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (ParseFolders() is null) yield return new("must have the format PATH:SHA256, with no duplicate paths", ["folder"]);
    }

    /// <summary>Returns each folder's digest by its path, or null if one is invalid.</summary>
    public ImmutableSortedDictionary<string, string>? ParseFolders()
    {
        var digests = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        foreach (var folder in Folder)
        {
            var colon = folder.LastIndexOf(':');
            var digest = folder[(colon + 1)..];
            if (colon <= 0 || !InputFile.IsValidDigest(digest) || !digests.TryAdd(folder[..colon], digest)) return null;
        }

        return digests.ToImmutable();
    }
}

internal sealed record RunbookValidationQuery : IApiRequest
{
    [Description("The ID that the runbook gets if the document has none")]
    public string? Id { get; init; }
}

internal sealed record RunbookLifeRequest : IApiRequest
{
    [Masked(2000), Description("The reason")]
    public string? Reason { get; init; }
}
