using System.Security.Cryptography;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Credentials;
using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Registries;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Sources;

/// <summary>Adds, updates and removes the repositories that a tenant syncs from.</summary>
public sealed class RunbookSourceEditor(
    ISourceStore store, ISourceDirectory directory, IRegistryDirectory<ImmutableArray<Credential>> credentials, TimeProvider time)
    : RegistryEditor<RunbookSource>(store, directory, time, Messages)
{
    private const int PushIdBytes = 24;

    private static readonly RegistryMessages Messages = new(
        "a repository", "Repository", RunbookSource.MaxSourcesPerTenant,
        (ApiError.SourcesFull, $"The limit of {RunbookSource.MaxSourcesPerTenant} repositories has been reached."),
        "Someone else changed the list of Git repositories at the same time. Reload it");

    /// <summary>Adds or replaces a source. An existing source keeps its push webhook URL.</summary>
    public Task<EditResult<RunbookSource>> PutSourceAsync(RunbookSource requested, ChangeAuthor author) =>
        PutItemAsync(requested.Name, author, SourceAuditChange.PutAction, (before, registry) =>
            requested.Credential is { } id && !credentials.GetItems(registry.Tenant).ContainsKey(id)
                ? EditResult<RunbookSource>.FromRefusal(ApiError.UnknownCredential, $"Credential {id} was not found.")
                : new(requested with { PushId = before?.PushId ?? RandomNumberGenerator.GetHexString(PushIdBytes, lowercase: true) }),
        (before, after) => SourceAuditChange.FormatAuditDetail(before, after, author.Actor.Owner));

    /// <summary>Removes a source. Its runbooks remain and can be edited directly again.</summary>
    public Task<EditResult<RunbookSource>> RemoveSourceAsync(string name, ChangeAuthor author) =>
        RemoveItemAsync(name, author, SourceAuditChange.RemoveAction, s => s.Url);

    protected override Task RefreshReferencedItemsAsync() => credentials.RefreshAsync(CancellationToken.None);
}
