using Cavra.Actors.Runbooks;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Uses;

namespace Cavra.Actors.ApiHost.Endpoints.Runbooks;

/// <summary>The runbooks whose steps a saved runbook version includes, and the latest version of each.</summary>
internal sealed record RunbookDependencyVersions(ImmutableArray<RunbookUse> Uses, ImmutableDictionary<string, int> LatestVersions)
{
    /// <summary>Reads the included runbooks from the document's canonical JSON and looks up their latest versions in the catalog.</summary>
    public static async Task<RunbookDependencyVersions> LoadFromCatalogAsync(RunbookDocument document, IRunbookCatalog catalog)
    {
        var uses = CanonicalRunbookSerializer.GetUsedRunbooks(document.CanonicalJson);
        if (uses.IsEmpty) return new(uses, ImmutableDictionary<string, int>.Empty);
        ImmutableArray<string> ids = [.. uses.Select(u => u.RunbookId).Distinct(StringComparer.Ordinal)];
        var summaries = await catalog.InvokeOnCurrentReleaseAsync(c => c.SearchRunbooksAsync(new RunbookQuery { Limit = ids.Length, Ids = ids }));
        return new(uses, summaries.ToImmutableDictionary(r => r.RunbookId, r => r.Version, StringComparer.Ordinal));
    }

    /// <summary>Writes the <c>uses</c> JSON array. <c>newest_version</c> is null for a runbook that has been deleted.</summary>
    public void WriteUsesArray(Utf8JsonWriter json)
    {
        json.WriteStartArray("uses");
        foreach (var use in Uses)
        {
            json.WriteStartObject();
            json.WriteString("runbook_id", use.RunbookId);
            json.WriteNumber("version", use.Version);
            if (LatestVersions.TryGetValue(use.RunbookId, out var newest)) json.WriteNumber("newest_version", newest);
            else json.WriteNull("newest_version");
            json.WriteStartArray("through");
            foreach (var id in use.Through) json.WriteStringValue(id);
            json.WriteEndArray();
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
