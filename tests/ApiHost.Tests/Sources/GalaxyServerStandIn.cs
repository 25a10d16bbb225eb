using System.Formats.Tar;
using System.IO.Compression;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;

namespace Cavra.Actors.ApiHost.Tests.Sources;

/// <summary>Serves the collection example.tools 1.0.0 with the parts of the Galaxy v3 API that ansible-galaxy uses.</summary>
internal static class GalaxyServerStandIn
{
    private static readonly byte[] Archive = BuildArchive();

    /// <summary>Answers requests under <c>/api</c>. Returns false for other requests.</summary>
    public static async Task<bool> HandleRequestAsync(HttpContext context)
    {
        var path = context.Request.Path.Value!.TrimEnd('/');
        if (!path.StartsWith("/api", StringComparison.Ordinal)) return false;
        if (path.EndsWith(".tar.gz", StringComparison.Ordinal))
        {
            await context.Response.Body.WriteAsync(Archive);
            return true;
        }

        await context.Response.WriteAsJsonAsync<object>(path.Split('/')[^1] switch
        {
            "api" => new { available_versions = new { v3 = "v3/" } },
            "versions" => new { data = new[] { new { version = "1.0.0" } }, links = new { next = (string?)null } },
            "1.0.0" => new
            {
                href = path,
                version = "1.0.0",
                @namespace = new { name = "example" },
                collection = new { name = "tools" },
                download_url = $"https://{context.Request.Host}/api/example-tools-1.0.0.tar.gz",
                artifact = new { sha256 = Convert.ToHexStringLower(SHA256.HashData(Archive)) },
                metadata = new { dependencies = new { } },
            },
            _ => new { created_at = "2024-01-01", updated_at = "2024-01-01" },
        });
        return true;
    }

    private static byte[] BuildArchive()
    {
        const string Manifest = """
            {"collection_info": {"namespace": "example", "name": "tools", "version": "1.0.0", "dependencies": {}}, "file_manifest_file": {"name": "FILES.json"}}
            """;
        using var archive = new MemoryStream();
        using (var writer = new TarWriter(new GZipStream(archive, CompressionLevel.Fastest, leaveOpen: true)))
        {
            foreach (var (name, text) in new[] { ("MANIFEST.json", Manifest), ("FILES.json", """{"files": []}""") })
                writer.WriteEntry(new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(Encoding.UTF8.GetBytes(text)) });
        }

        return archive.ToArray();
    }
}
