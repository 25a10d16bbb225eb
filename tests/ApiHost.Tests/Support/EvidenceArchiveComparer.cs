using System.IO.Compression;
using System.Text.Json.Nodes;
using Cavra.Actors.Evidence.Bundles;

namespace Cavra.Actors.ApiHost.Tests.Support;

/// <summary>Compares the bundles in an evidence archive with bundles that are downloaded one at a time.</summary>
internal static class EvidenceArchiveComparer
{
    public static readonly Uri ArchiveUri = new("/api/v1/evidence/archive?since=2000-01-01T00:00:00Z", UriKind.Relative);

    /// <summary>Asserts that a run's bundle in the archive has the same content as its separate download.</summary>
    public static async Task AssertSameBundleAsync(TestTenant tenant, byte[] archive, long id)
    {
        var batched = ReadMembers(ReadMembers(archive).Single(m => m.Name == EvidenceMemberNames.GetBundleName(id)).Content);
        var single = ReadMembers(await tenant.Auditor.Http.GetByteArrayAsync(new Uri($"/api/v1/executions/{id}/evidence", UriKind.Relative)));

        batched.Select(m => m.Name).ShouldBe(single.Select(m => m.Name));
        foreach (var (actual, expected) in batched.Zip(single))
            GetStableText(actual).ShouldBe(GetStableText(expected), $"run {id}, {actual.Name}");
    }

    public static List<(string Name, byte[] Content)> ReadMembers(byte[] file)
    {
        using var zip = new ZipArchive(new MemoryStream(file));
        return [.. zip.Entries.Select(entry =>
        {
            using var content = entry.Open();
            using var bytes = new MemoryStream();
            content.CopyTo(bytes);
            return (entry.FullName, bytes.ToArray());
        })];
    }

    // Each export has its own time, checkpoint and signature.
    private static string GetStableText((string Name, byte[] Content) member)
    {
        if (member.Name == EvidenceMemberNames.Signature) return "";
        if (member.Name == EvidenceMemberNames.Anchor)
        {
            var head = AnchorMember.ParseCheckpoint(member.Content)!.Heads.ShouldHaveSingleItem();
            return $"{head.Session} {head.EventId} {Convert.ToHexString(head.Hash.AsSpan())}";
        }

        if (member.Name != EvidenceMemberNames.Manifest) return Encoding.UTF8.GetString(member.Content);
        var manifest = JsonNode.Parse(member.Content)!.AsObject();
        manifest.Remove("created_at");
        manifest.Remove("anchor");
        manifest["members"]!.AsArray().RemoveAll(m => m!["name"]!.GetValue<string>() == EvidenceMemberNames.Anchor);
        return manifest.ToJsonString();
    }
}
