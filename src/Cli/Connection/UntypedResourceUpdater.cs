using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Cavra.Actors.Cli.Terminal;
using Cavra.Actors.Runbooks.Schema;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Cli.Connection;

/// <summary>
/// Changes part of a named resource through an API that replaces all of it. Every stored field is sent back, including those that this CLI
/// does not know, and <c>If-Match</c> prevents a concurrent edit from being overwritten.
/// </summary>
internal static class UntypedResourceUpdater
{
    private const int MaxAttempts = 10;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);
    private static readonly string[] MetadataFields = ["name", "updated_at", "updated_by"];

    /// <returns>The response, and the version of the resource that was replaced.</returns>
    internal static async Task<(JsonElement Saved, JsonElement Former)> UpdateAsync(
        ApiCommandContext call, string path, JsonElement stored, string[] readOnlyFields, Action<JsonObject> change)
    {
        HashSet<string> omitted = [.. MetadataFields, .. readOnlyFields];
        for (var attempt = 1; ; attempt++)
        {
            var settings = JsonObject.Create(stored)!;
            foreach (var field in omitted) settings.Remove(field);
            change(settings);
            using var body = new StringContent(settings.ToJsonString(), new MediaTypeHeaderValue("application/json"));
            try
            {
                return (await call.Api.PutIfMatchAsync(path, body, stored.GetText("version"), call.CancellationToken), stored);
            }
            catch (CliFailureException error) when (attempt < MaxAttempts && error.Code == ApiError.VersionConflict)
            {
                await call.Context.Delay(RetryDelay * attempt, call.CancellationToken);
                stored = await call.Api.GetAsync(path, call.CancellationToken);
            }
            catch (CliFailureException error) when (attempt < MaxAttempts && ListUnknownFields(error).Any(field => !omitted.Contains(field)))
            {
                // A newer server reports state in fields that are not settings.
                omitted.UnionWith(ListUnknownFields(error));
            }
        }
    }

    private static IEnumerable<string> ListUnknownFields(CliFailureException error) =>
        error.Problem.GetByPath("errors") is { ValueKind: JsonValueKind.Object } errors
            ? errors.EnumerateObject()
                .Where(field => ApiJsonExtensions.ToDisplayString(field.Value)
                    .StartsWith(SpellingSuggester.UnknownFieldError, StringComparison.Ordinal))
                .Select(field => field.Name)
            : [];
}
