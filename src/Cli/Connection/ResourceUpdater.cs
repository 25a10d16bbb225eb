using Cavra.Actors.Client;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Connection;

/// <summary>
/// Changes part of a named resource through an API that replaces all of it. Every stored field is sent back, including those that this CLI
/// does not know, and <c>If-Match</c> prevents a concurrent edit from being overwritten.
/// </summary>
internal static class ResourceUpdater
{
    private const int MaxAttempts = 10;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly string[] MetadataFields = ["name", "updated_at", "updated_by"];

    /// <returns>The response, and the version of the resource that was replaced.</returns>
    internal static async Task<(T Saved, T Former)> UpdateAsync<T>(
        ApiCommandContext call, string path, T stored, string[] readOnlyFields, Action<ResourceSettings> change)
        where T : ApiModel, IApiModel<T>
    {
        HashSet<string> omitted = [.. MetadataFields, .. readOnlyFields];
        for (var attempt = 1; ; attempt++)
        {
            var settings = ResourceSettings.From(stored);
            foreach (var field in omitted) settings.Remove(field);
            change(settings);
            var request = new ApiCall(HttpMethod.Put, path) { Body = settings.ToContent(), IfMatch = ApiValue.From(stored)["version"].Text };
            try
            {
                return (await call.Api.SendAsync<T>(request, call.CancellationToken), stored);
            }
            catch (CliFailureException error) when (attempt < MaxAttempts && error.Code == ApiError.VersionConflict)
            {
                await call.Context.Delay(RetryDelay * attempt, call.CancellationToken);
                stored = await call.Api.SendAsync<T>(new(HttpMethod.Get, path), call.CancellationToken);
            }
            catch (CliFailureException error) when (attempt < MaxAttempts && ListUnknownFields(error).Any(field => !omitted.Contains(field)))
            {
                // A newer server reports state in fields that are not settings.
                omitted.UnionWith(ListUnknownFields(error));
            }
        }
    }

    private static ImmutableArray<string> ListUnknownFields(CliFailureException error) =>
        error.Details.ReadCause() is { Kind: CauseKinds.UnknownFields } cause ? cause.Names : [];
}
