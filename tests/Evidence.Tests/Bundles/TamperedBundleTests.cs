using System.IO.Compression;
using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Signing;
using Cavra.Actors.Evidence.Verification;
using Cavra.Actors.Journal;

namespace Cavra.Actors.Evidence.Tests.Bundles;

/// <summary>Tests that each way of tampering with an evidence bundle is detected.</summary>
public sealed class TamperedBundleTests : IDisposable
{
    private readonly Given _given = new();

    public void Dispose() => _given.Dispose();

    [Fact]
    public async Task Untouched_IsIntact()
    {
        var result = _given.Verify(await _given.Bundle());
        result.Findings.ShouldBeEmpty();
        result.Verdict.ShouldBe(EvidenceVerdict.Intact);
    }

    [Theory]
    [InlineData(CompressionLevel.NoCompression)]
    [InlineData(CompressionLevel.SmallestSize)]
    public async Task PackedAnewWithOtherCompression_IsIntact(CompressionLevel level)
    {
        var members = Given.Members(await _given.Bundle());

        // Reorder the entries and add a directory entry, as `zip -r` does.
        var packed = Given.Zip(members.OrderByDescending(m => m.Key, StringComparer.Ordinal).Prepend(new("outputs/", [])), level);
        _given.Verify(packed).Verdict.ShouldBe(EvidenceVerdict.Intact);
    }

    [Theory]
    [InlineData("evidence-7/", '/')]
    [InlineData("Downloads/evidence-7/", '/')]
    [InlineData("evidence-7\\", '\\')]
    [InlineData("", '\\')]
    public async Task UnpackedAndItsFolderPackedAgain_IsIntact(string folder, char separator)
    {
        var members = Given.Members(await _given.Bundle()).Select(m => KeyValuePair.Create(folder + m.Key.Replace('/', separator), m.Value)).ToList();

        // Add the metadata files that macOS Finder and Windows Explorer create.
        members.AddRange([new($"{folder}.DS_Store", [1]), new($"__MACOSX{separator}{folder}._manifest.json", [2]), new($"{folder}Thumbs.db", [3])]);

        _given.Verify(Given.Zip(members)).Findings.ShouldBeEmpty();
    }

    [Fact]
    public async Task Edit_IsFound_AndSaysWhere() =>
        await Tampered(lines => lines[4] = lines[4].Replace("hello", "HELLO", StringComparison.Ordinal), "events.ndjson, line 5", "edited: event 5");

    [Fact]
    public async Task EditOfActor_IsFound_AndSaysWhere() =>
        await Tampered(
            lines => lines[8] = lines[8].Replace("worker:w1", "worker:w2", StringComparison.Ordinal),
            "events.ndjson, line 9",
            "edited: event 9"
        );

    [Fact]
    public async Task EditOutsideTheChain_IsFound() =>
        await Tampered(lines => lines[0] = lines[0].Replace("dev-flex", "prod-standard", StringComparison.Ordinal), "events.ndjson", "edited");

    [Fact]
    public async Task Deletion_IsFound_AndSaysWhere() =>
        await Tampered(lines => lines.RemoveAt(6), "events.ndjson, line 7", "deleted: event 7 is missing");

    [Fact]
    public async Task DeletionOfTheFirst_IsFound() =>
        await Tampered(lines => lines.RemoveAt(0), "events.ndjson, line 1", "deleted: event 1 is missing");

    [Fact]
    public async Task Insertion_IsFound_AndSaysWhere() =>
        await Tampered(lines => lines.Insert(3, lines[3]), "events.ndjson, line 5", "inserted or repeated");

    [Fact]
    public async Task InsertionAtTheEnd_IsFound() =>
        await Tampered(lines => lines.Add(LineOf(Given.History(13)[12])), "events.ndjson, line 13", "edited: event 13");

    [Fact]
    public async Task InsertionAtTheEndThatFollowsTheChain_IsFound()
    {
        var history = Given.History();
        var next = EventChain.WithChainHash(history[^1].Hash, history[^1] with { EventId = 13 });
        await Tampered(lines => lines.Add(LineOf(next)), "events.ndjson, event 13", "inserted: 1 events follow event 12");
    }

    [Fact]
    public async Task Reorder_IsFound_AndSaysWhere() =>
        await Tampered(lines => (lines[4], lines[5]) = (lines[5], lines[4]), "events.ndjson, line 5", "reordered");

    [Fact]
    public async Task CutTail_IsFound_AndSaysWhere() =>
        await Tampered(lines => lines.RemoveRange(9, 3), "events.ndjson, after event 9", "truncated: events 10 to 12 are missing");

    [Fact]
    public async Task ChainMadeAnew_IsFound()
    {
        var members = Given.Members(await _given.Bundle());
        members[EvidenceMemberNames.Events] = Given.Lines(Given.History(words: "other"));
        ShouldBeTampered(Given.Zip(members), "events.ndjson, event 12", "the chain was regenerated");
    }

    [Fact]
    public async Task LineThatIsNoEvent_IsFound() => await Tampered(lines => lines[2] = "{}", "events.ndjson, line 3", "is not a valid event");

    [Fact]
    public async Task SwappedMember_IsFound()
    {
        var members = Given.Members(await _given.Bundle());
        var others = Given.Members(await _given.Bundle(Given.History(9, "others", new(8))));
        foreach (var name in new[] { EvidenceMemberNames.Session, EvidenceMemberNames.Events, EvidenceMemberNames.Anchor, "outputs/1.stdout" })
        {
            var swapped = new Dictionary<string, byte[]>(members) { [name] = others[name] };
            ShouldBeTampered(Given.Zip(swapped), name, "");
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
    public async Task MemberTakenAway_IsFound(string name)
    {
        var members = Given.Members(await _given.Bundle());
        members.Remove(name).ShouldBeTrue();
        ShouldBeTampered(Given.Zip(members), name, name == EvidenceMemberNames.Events ? "" : "missing");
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
    public async Task OneByteChanged_IsFound(string name)
    {
        var members = Given.Members(await _given.Bundle());
        var bytes = members[name];
        bytes[bytes.Length / 2] ^= 1;
        var result = _given.Verify(Given.Zip(members));
        result.Verdict.ShouldNotBe(EvidenceVerdict.Intact);
        result.Findings.Select(f => f.Location).ShouldContain(w => w.StartsWith("manifest", StringComparison.Ordinal) || w == name);
    }

    [Fact]
    public async Task MemberThatIsNotListed_IsFound()
    {
        var members = Given.Members(await _given.Bundle());
        members["outputs/9.stdout"] = Given.Utf8("more");
        ShouldBeTampered(Given.Zip(members), "outputs/9.stdout", "was added");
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
    public async Task E07_NameThatNoBundleHas_IsRefused(string name)
    {
        var members = Given.Members(await _given.Bundle());
        members[name] = Given.Utf8("x");
        ShouldBeTampered(Given.Zip(members), System.Text.Json.JsonSerializer.Serialize(name), "does not belong in");
    }

    [Fact]
    public async Task E07_MemberThereTwice_IsRefused()
    {
        var members = Given.Members(await _given.Bundle());
        ShouldBeTampered(Given.Zip([.. members, new(EvidenceMemberNames.Session, Given.Utf8("{}"))]), EvidenceMemberNames.Session, "twice");
    }

    [Fact]
    public async Task E07_Bomb_IsReadNoFurtherThanWhatWasSigned()
    {
        var members = Given.Members(await _given.Bundle());

        // 256 MiB of zeros compress to about 256 KiB. Reading them all would show up in this thread's allocations.
        members["outputs/1.stdout"] = new byte[256 << 20];
        var packed = Given.Zip(members);
        members.Clear();
        var before = GC.GetAllocatedBytesForCurrentThread();
        ShouldBeTampered(packed, "outputs/1.stdout", "longer than the");
        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(16 << 20);
    }

    [Fact]
    public async Task ResignedWithAnotherKey_IsNotTrusted()
    {
        using var other = OtherKey();
        var forged = await _given.Bundle(Given.History(words: "forged"), other);
        var result = _given.Verify(forged);
        result.Verdict.ShouldBe(EvidenceVerdict.NotTrusted);
        result.Findings[0].Description.ShouldContain(other.KeyId);
    }

    [Fact]
    public async Task ResignedWithAnotherKeyUnderTheTrustedName_IsTampered()
    {
        using var other = OtherKey();
        ShouldBeTampered(
            await _given.Bundle(Given.History(words: "forged"), other, _given.Key.KeyId),
            EvidenceMemberNames.Manifest,
            "signed by someone else"
        );
    }

    [Fact]
    public async Task NoKeyTrusted_IsNotTrusted() =>
        EvidenceVerifier.Verify(new MemoryStream(await _given.Bundle()), [], []).Verdict.ShouldBe(EvidenceVerdict.NotTrusted);

    [Fact]
    public async Task HeadThatWasNeverAnchored_IsFound()
    {
        // The bundle is signed with the right key but contains the checkpoint of a different chain head.
        var anchor = (await _given.AnchorAsync([[Given.Head(Given.History(words: "other"))]], Given.T0))[0];
        ShouldBeTampered(await _given.Bundle(anchored: anchor), EvidenceMemberNames.Anchor, "is not a signed checkpoint");
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    [InlineData(-1)]
    public async Task Torn_IsUnreadable(int keep)
    {
        var bundle = await _given.Bundle();
        var result = _given.Verify(bundle[..(keep < 0 ? bundle.Length - 30 : keep)]);
        result.Verdict.ShouldBe(EvidenceVerdict.Unreadable);
        result.Findings[0].Location.ShouldBe("zip");
    }

    private static string LineOf(StoredEvent stored) => Encoding.UTF8.GetString(Given.Lines([stored])).TrimEnd('\n');

    private static LocalEvidenceKey OtherKey() =>
        LocalEvidenceKey.Create();

    private async Task Tampered(Action<List<string>> change, string where, string what)
    {
        var members = Given.Members(await _given.Bundle());
        var lines = Encoding.UTF8.GetString(members[EvidenceMemberNames.Events]).TrimEnd('\n').Split('\n').ToList();
        change(lines);
        members[EvidenceMemberNames.Events] = Given.Utf8(string.Join('\n', lines) + "\n");
        ShouldBeTampered(Given.Zip(members), where, what);
    }

    private void ShouldBeTampered(byte[] bundle, string where, string what)
    {
        var result = _given.Verify(bundle);
        result.Verdict.ShouldBe(EvidenceVerdict.Tampered, string.Join('\n', result.Findings));
        result.Findings.ShouldNotBeEmpty();
        var found = result.Findings[0];
        found.Location.ShouldStartWith(where);
        found.Description.ShouldContain(what);
    }
}
