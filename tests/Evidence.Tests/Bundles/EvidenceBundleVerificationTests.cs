using System.IO.Compression;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Evidence.Tests.Bundles;

/// <summary>Tests that each way of tampering with an evidence bundle is detected.</summary>
public sealed class EvidenceBundleVerificationTests : IDisposable
{
    private readonly EvidenceFixture _given = new();

    public void Dispose() => _given.Dispose();

    [Fact]
    public async Task Verify_UnmodifiedBundle_IsIntact()
    {
        var result = _given.VerifyEvidence(await _given.CreateBundleAsync());
        result.Findings.ShouldBeEmpty();
        result.Verdict.ShouldBe(EvidenceVerdict.Intact);
    }

    [Theory]
    [InlineData(CompressionLevel.NoCompression)]
    [InlineData(CompressionLevel.SmallestSize)]
    public async Task Verify_RepackedWithOtherCompression_IsIntact(CompressionLevel level)
    {
        var members = EvidenceFixture.ExtractMembers(await _given.CreateBundleAsync());

        // Reorder the entries and add a directory entry, as `zip -r` does.
        var packed = EvidenceFixture.CreateZip(members.OrderByDescending(m => m.Key, StringComparer.Ordinal).Prepend(new("outputs/", [])), level);
        _given.VerifyEvidence(packed).Verdict.ShouldBe(EvidenceVerdict.Intact);
    }

    [Theory]
    [InlineData("evidence-7/", '/')]
    [InlineData("Downloads/evidence-7/", '/')]
    [InlineData("evidence-7\\", '\\')]
    [InlineData("", '\\')]
    public async Task Verify_RepackedInsideFolder_IsIntact(string folder, char separator)
    {
        var members = EvidenceFixture.ExtractMembers(await _given.CreateBundleAsync())
            .Select(m => KeyValuePair.Create(folder + m.Key.Replace('/', separator), m.Value)).ToList();

        // Add the metadata files that macOS Finder and Windows Explorer create.
        members.AddRange([new($"{folder}.DS_Store", [1]), new($"__MACOSX{separator}{folder}._manifest.json", [2]), new($"{folder}Thumbs.db", [3])]);

        _given.VerifyEvidence(EvidenceFixture.CreateZip(members)).Findings.ShouldBeEmpty();
    }

    [Fact]
    public async Task Verify_EventPayloadEdited_ReportsLine() =>
        await AssertEventTamperingDetectedAsync(lines => lines[4] = lines[4].Replace("hello", "HELLO", StringComparison.Ordinal), "events.ndjson, line 5", "edited: event 5");

    [Fact]
    public async Task Verify_EventActorEdited_ReportsLine() =>
        await AssertEventTamperingDetectedAsync(
            lines => lines[8] = lines[8].Replace("worker:w1", "worker:w2", StringComparison.Ordinal),
            "events.ndjson, line 9",
            "edited: event 9"
        );

    [Fact]
    public async Task Verify_FieldOutsideHashChainEdited_ReportsTampering() =>
        await AssertEventTamperingDetectedAsync(lines => lines[0] = lines[0].Replace("dev-flex", "prod-standard", StringComparison.Ordinal), "events.ndjson", "edited");

    [Fact]
    public async Task Verify_EventDeleted_ReportsLine() =>
        await AssertEventTamperingDetectedAsync(lines => lines.RemoveAt(6), "events.ndjson, line 7", "deleted: event 7 is missing");

    [Fact]
    public async Task Verify_FirstEventDeleted_ReportsTampering() =>
        await AssertEventTamperingDetectedAsync(lines => lines.RemoveAt(0), "events.ndjson, line 1", "deleted: event 1 is missing");

    [Fact]
    public async Task Verify_EventInserted_ReportsLine() =>
        await AssertEventTamperingDetectedAsync(lines => lines.Insert(3, lines[3]), "events.ndjson, line 5", "inserted or repeated");

    [Fact]
    public async Task Verify_EventAppended_ReportsTampering() =>
        await AssertEventTamperingDetectedAsync(lines => lines.Add(SerializeEvent(EvidenceFixture.CreateHistory(13)[12])), "events.ndjson, line 13", "edited: event 13");

    [Fact]
    public async Task Verify_EventAppendedWithValidHash_ReportsTampering()
    {
        var history = EvidenceFixture.CreateHistory();
        var next = EventChain.WithChainHash(history[^1].Hash, history[^1] with { EventId = 13 });
        await AssertEventTamperingDetectedAsync(lines => lines.Add(SerializeEvent(next)), "events.ndjson, event 13", "inserted: 1 events follow event 12");
    }

    [Fact]
    public async Task Verify_EventsReordered_ReportsLine() =>
        await AssertEventTamperingDetectedAsync(lines => (lines[4], lines[5]) = (lines[5], lines[4]), "events.ndjson, line 5", "reordered");

    [Fact]
    public async Task Verify_EventsTruncated_ReportsMissingRange() =>
        await AssertEventTamperingDetectedAsync(lines => lines.RemoveRange(9, 3), "events.ndjson, after event 9", "truncated: events 10 to 12 are missing");

    [Fact]
    public async Task Verify_HashChainRegenerated_ReportsTampering()
    {
        var members = EvidenceFixture.ExtractMembers(await _given.CreateBundleAsync());
        members[EvidenceMemberNames.Events] = EvidenceFixture.SerializeEvents(EvidenceFixture.CreateHistory(outputText: "other"));
        ShouldBeTampered(EvidenceFixture.CreateZip(members), "events.ndjson, event 12", "the chain was regenerated");
    }

    [Fact]
    public async Task Verify_InvalidEventLine_ReportsTampering() => await AssertEventTamperingDetectedAsync(lines => lines[2] = "{}", "events.ndjson, line 3", "is not a valid event");

    [Fact]
    public async Task Verify_MemberFromAnotherBundle_ReportsTampering()
    {
        var members = EvidenceFixture.ExtractMembers(await _given.CreateBundleAsync());
        var others = EvidenceFixture.ExtractMembers(await _given.CreateBundleAsync(EvidenceFixture.CreateHistory(9, "others", new(8))));
        foreach (var name in new[] { EvidenceMemberNames.Session, EvidenceMemberNames.Events, EvidenceMemberNames.Anchor, "outputs/1.stdout" })
        {
            var swapped = new Dictionary<string, byte[]>(members) { [name] = others[name] };
            ShouldBeTampered(EvidenceFixture.CreateZip(swapped), name, "");
        }
    }

    [Theory]
    [InlineData("session.json")]
    [InlineData("events.ndjson")]
    [InlineData("approvals.json")]
    [InlineData("policy.json")]
    [InlineData("credentials.json")]
    [InlineData("anchor.json")]
    [InlineData("outputs/1.stdout")]
    [InlineData("outputs/2.stderr")]
    [InlineData("manifest.sig")]
    [InlineData("manifest.json")]
    public async Task Verify_MemberRemoved_ReportsTampering(string name)
    {
        var members = EvidenceFixture.ExtractMembers(await _given.CreateBundleAsync());
        members.Remove(name).ShouldBeTrue();
        ShouldBeTampered(EvidenceFixture.CreateZip(members), name, name == EvidenceMemberNames.Events ? "" : "missing");
    }

    [Theory]
    [InlineData("session.json")]
    [InlineData("approvals.json")]
    [InlineData("policy.json")]
    [InlineData("credentials.json")]
    [InlineData("anchor.json")]
    [InlineData("outputs/1.stdout")]
    [InlineData("manifest.json")]
    [InlineData("manifest.sig")]
    public async Task Verify_OneByteChanged_IsNotIntact(string name)
    {
        var members = EvidenceFixture.ExtractMembers(await _given.CreateBundleAsync());
        var bytes = members[name];
        bytes[bytes.Length / 2] ^= 1;
        var result = _given.VerifyEvidence(EvidenceFixture.CreateZip(members));
        result.Verdict.ShouldNotBe(EvidenceVerdict.Intact);
        result.Findings.Select(f => f.Location).ShouldContain(w => w.StartsWith("manifest", StringComparison.Ordinal) || w == name);
    }

    [Fact]
    public async Task Verify_UnlistedMember_ReportsTampering()
    {
        var members = EvidenceFixture.ExtractMembers(await _given.CreateBundleAsync());
        members["outputs/9.stdout"] = EvidenceFixture.ToUtf8("more");
        ShouldBeTampered(EvidenceFixture.CreateZip(members), "outputs/9.stdout", "was added");
    }

    [Theory]
    [InlineData("../session.json")]
    [InlineData("/etc/passwd")]
    [InlineData("outputs/../../x")]
    [InlineData("outputs\\1.stdout")]
    [InlineData("outputs/01.stdout")]
    [InlineData("outputs/1.stdout/")]
    [InlineData("SESSION.JSON")]
    [InlineData("notes.txt")]
    public async Task E07_Verify_InvalidMemberName_ReportsTampering(string name)
    {
        var members = EvidenceFixture.ExtractMembers(await _given.CreateBundleAsync());
        members[name] = EvidenceFixture.ToUtf8("x");
        ShouldBeTampered(EvidenceFixture.CreateZip(members), System.Text.Json.JsonSerializer.Serialize(name), "does not belong in");
    }

    [Fact]
    public async Task E07_Verify_DuplicateMember_ReportsTampering()
    {
        var members = EvidenceFixture.ExtractMembers(await _given.CreateBundleAsync());
        ShouldBeTampered(EvidenceFixture.CreateZip([.. members, new(EvidenceMemberNames.Session, EvidenceFixture.ToUtf8("{}"))]), EvidenceMemberNames.Session, "twice");
    }

    [Fact]
    public async Task E07_Verify_ZipBomb_StopsReadingAtSignedSize()
    {
        var members = EvidenceFixture.ExtractMembers(await _given.CreateBundleAsync());

        // 256 MiB of zeros compress to about 256 KiB. Reading them all would show up in this thread's allocations.
        members["outputs/1.stdout"] = new byte[256 << 20];
        var packed = EvidenceFixture.CreateZip(members);
        members.Clear();
        var before = GC.GetAllocatedBytesForCurrentThread();
        ShouldBeTampered(packed, "outputs/1.stdout", "longer than the");
        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(16 << 20);
    }

    [Fact]
    public async Task Verify_SignedWithUnknownKey_IsNotTrusted()
    {
        using var other = CreateUntrustedKey();
        var forged = await _given.CreateBundleAsync(EvidenceFixture.CreateHistory(outputText: "forged"), other);
        var result = _given.VerifyEvidence(forged);
        result.Verdict.ShouldBe(EvidenceVerdict.NotTrusted);
        result.Findings[0].Description.ShouldContain(other.KeyId);
    }

    [Fact]
    public async Task Verify_UnknownKeyClaimsTrustedKeyId_ReportsTampering()
    {
        using var other = CreateUntrustedKey();
        ShouldBeTampered(
            await _given.CreateBundleAsync(EvidenceFixture.CreateHistory(outputText: "forged"), other, _given.Key.KeyId),
            EvidenceMemberNames.Manifest,
            "signed by someone else"
        );
    }

    [Fact]
    public async Task Verify_NoTrustedKeys_IsNotTrusted() =>
        EvidenceVerifier.Verify(new MemoryStream(await _given.CreateBundleAsync()), [], []).Verdict.ShouldBe(EvidenceVerdict.NotTrusted);

    [Fact]
    public async Task Verify_HeadNeverAnchored_ReportsTampering()
    {
        // The bundle is signed with the right key but contains the checkpoint of a different chain head.
        var anchor = (await _given.AppendAnchorsAsync(
            [[EvidenceFixture.GetChainHead(EvidenceFixture.CreateHistory(outputText: "other"))]], EvidenceFixture.T0))[0];
        ShouldBeTampered(await _given.CreateBundleAsync(existingAnchor: anchor), EvidenceMemberNames.Anchor, "is not a signed checkpoint");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    [InlineData(-1)]
    public async Task Verify_TruncatedZip_IsUnreadable(int bytesToKeep)
    {
        var bundle = await _given.CreateBundleAsync();
        var result = _given.VerifyEvidence(bundle[..(bytesToKeep < 0 ? bundle.Length - 30 : bytesToKeep)]);
        result.Verdict.ShouldBe(EvidenceVerdict.Unreadable);
        result.Findings[0].Location.ShouldBe("zip");
    }

    private static string SerializeEvent(StoredEvent stored) => Encoding.UTF8.GetString(EvidenceFixture.SerializeEvents([stored])).TrimEnd('\n');

    private static LocalEvidenceKey CreateUntrustedKey() =>
        LocalEvidenceKey.Create();

    private async Task AssertEventTamperingDetectedAsync(Action<List<string>> change, string expectedLocation, string expectedText)
    {
        var members = EvidenceFixture.ExtractMembers(await _given.CreateBundleAsync());
        var lines = Encoding.UTF8.GetString(members[EvidenceMemberNames.Events]).TrimEnd('\n').Split('\n').ToList();
        change(lines);
        members[EvidenceMemberNames.Events] = EvidenceFixture.ToUtf8(string.Join('\n', lines) + "\n");
        ShouldBeTampered(EvidenceFixture.CreateZip(members), expectedLocation, expectedText);
    }

    private void ShouldBeTampered(byte[] bundle, string expectedLocation, string expectedText)
    {
        var result = _given.VerifyEvidence(bundle);
        result.Verdict.ShouldBe(EvidenceVerdict.Tampered, string.Join('\n', result.Findings));
        result.Findings.ShouldNotBeEmpty();
        var finding = result.Findings[0];
        finding.Location.ShouldStartWith(expectedLocation);
        finding.Description.ShouldContain(expectedText);
    }
}
