using System.IO.Compression;

namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>Reads <c>runs.csv</c> from the evidence archive that auditors download.</summary>
internal static class EvidenceCsvReader
{
    /// <summary>Returns the CSV lines for all of the tenant's runs.</summary>
    public static async Task<string[]> ReadLinesAsync(TestTenant tenant)
    {
        using var response = await tenant.Auditor.Http.GetAsync(new Uri("/api/v1/evidence/archive?since=2026-01-01T00:00:00Z", UriKind.Relative));
        using var zip = new ZipArchive(await response.Content.ReadAsStreamAsync());
        using var table = new StreamReader(zip.GetEntry("runs.csv")!.Open());
        return (await table.ReadToEndAsync()).Split("\r\n");
    }
}
