using System.Security.Cryptography;
using Cavra.Actors.Application.Registries;
using Cavra.Actors.Credentials;
using Cavra.Actors.Domain.Sources;
using Cavra.Actors.Registries;
using Cavra.Actors.Sources;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Application.Sources;

/// <summary>Adds, updates and removes the repositories that a tenant syncs from.</summary>
public sealed class SourceEditor(
    ISourceStore store, ISourceDirectory directory, IRegistryDirectory<ImmutableArray<Credential>> credentials, TimeProvider time)
    : RegistryEditor<RunbookSource>(store, directory, time, Words)
{
    private const int PushIdBytes = 24;

    private static readonly RegistryWords Words = new(
        "a repository", "Repository", RunbookSource.MaxSources,
        (ApiError.SourcesFull, $"The limit of {RunbookSource.MaxSources} repositories has been reached."),
        "Another request is changing the repositories. Reload them");

    /// <summary>Adds or replaces a source. An existing source keeps its push webhook URL.</summary>
    public Task<Edit<RunbookSource>> Put(RunbookSource asked, Author by) => Put(asked.Name, by, SourceChange.PutAction, (before, registry) =>
        asked.Credential is { } id && !credentials.Of(registry.Tenant).ContainsKey(id)
            ? Edit<RunbookSource>.Refused(ApiError.UnknownCredential, $"Credential {id} was not found.")
            : new(asked with { PushId = before?.PushId ?? RandomNumberGenerator.GetHexString(PushIdBytes, lowercase: true) }),
        (before, after) => SourceChange.Describe(before, after, by.Actor.Owner));

    /// <summary>Removes a source. Its runbooks remain and can be edited directly again.</summary>
    public Task<Edit<RunbookSource>> Remove(string name, Author by) => Remove(name, by, SourceChange.RemoveAction, s => s.Url);
}
