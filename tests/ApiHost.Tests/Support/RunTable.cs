using System.IO.Compression;

namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>Reads <c>runs.csv</c> from the evidence archive that auditors download.</summary>
internal static class RunTable
{
    /// <summary>Returns the CSV lines for all of the tenant's runs.</summary>
    public static async Task<string[]> Of(Tenant tenant)
    {
        using var answer = await tenant.Auditor.Http.GetAsync(new Uri("/api/v1/evidence/archive?since=2026-01-01T00:00:00Z", UriKind.Relative));
        using var zip = new ZipArchive(await answer.Content.ReadAsStreamAsync());
        using var table = new StreamReader(zip.GetEntry("runs.csv")!.Open());
        return (await table.ReadToEndAsync()).Split("\r\n");
    }
}
