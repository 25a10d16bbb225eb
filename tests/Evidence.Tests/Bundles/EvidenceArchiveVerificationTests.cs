using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.Evidence.Tests.Bundles;

/// <summary>Tests that tampering with an evidence archive, which holds a month of bundles, is detected.</summary>
public sealed class EvidenceArchiveVerificationTests : IDisposable
{
    private readonly EvidenceFixture _given = new();

    public void Dispose() => _given.Dispose();

    [Fact]
    public async Task Verify_UnmodifiedArchiveWithAnchorFile_IsIntact()
    {
        var result = _given.VerifyEvidence(await _given.CreateArchiveAsync(7, 8), _given.AnchorPath);

        result.Findings.ShouldBeEmpty();
        result.Verdict.ShouldBe(EvidenceVerdict.Intact);
        result.Archive!.Runs.Select(r => r.SessionId).ShouldBe([7L, 8L]);
        result.Notes.ShouldContainMention($"{_given.AnchorPath} ... 2 event hashes");
    }

    [Fact]
    public async Task Verify_RepackedArchive_IsIntact()
    {
        var members = EvidenceFixture.ExtractMembers(await _given.CreateArchiveAsync(7, 8)).Select(m => KeyValuePair.Create("month/" + m.Key, m.Value));

        _given.VerifyEvidence(EvidenceFixture.CreateZip(members)).Verdict.ShouldBe(EvidenceVerdict.Intact);
    }

    [Fact]
    public async Task Verify_BundleRemoved_ReportsTampering() => await AssertTamperingDetectedAsync(m => m.Remove("evidence-8.zip"), "evidence-8.zip", "missing");

    [Fact]
    public async Task Verify_BundleAdded_ReportsTampering()
    {
        var foreign = await _given.CreateBundleAsync(EvidenceFixture.CreateHistory(session: new(9)));
        await AssertTamperingDetectedAsync(m => m["evidence-9.zip"] = foreign, "evidence-9.zip", "was added");
    }

    [Fact]
    public async Task Verify_BundleReplaced_ReportsTampering()
    {
        var foreign = await _given.CreateBundleAsync(EvidenceFixture.CreateHistory(session: new(9)));
        await AssertTamperingDetectedAsync(m => m["evidence-8.zip"] = foreign, "evidence-8.zip", "is the bundle for run 9");
    }

    [Fact]
    public async Task Verify_SessionListEdited_ReportsTampering() =>
        await AssertTamperingDetectedAsync(m => m["runs.csv"] = EvidenceFixture.ToUtf8("session,requested_by\r\n7,anna\r\n"), "runs.csv", "edited");

    [Fact]
    public async Task Verify_EventEdited_ReportsBundleAndLine() => await AssertTamperingDetectedAsync(
        m =>
        {
            var bundleMembers = EvidenceFixture.ExtractMembers(m["evidence-8.zip"]);
            bundleMembers[EvidenceMemberNames.Events] = EvidenceFixture.ToUtf8(
                System.Text.Encoding.UTF8.GetString(bundleMembers[EvidenceMemberNames.Events]).Replace("hello 4", "HELLO 4", StringComparison.Ordinal));
            m["evidence-8.zip"] = EvidenceFixture.CreateZip(bundleMembers);
        },
        "evidence-8.zip, events.ndjson, line 4",
        "edited");

    [Fact]
    public async Task Verify_NoManifestOrSignature_ReturnsUnlisted()
    {
        var members = EvidenceFixture.ExtractMembers(await _given.CreateArchiveAsync(7, 8));
        members.Remove(EvidenceMemberNames.Manifest);
        members.Remove(EvidenceMemberNames.Signature);

        var result = _given.VerifyEvidence(EvidenceFixture.CreateZip(members));

        result.Verdict.ShouldBe(EvidenceVerdict.Unlisted);
        result.Findings.ShouldBeEmpty();
    }

    [Fact]
    public async Task Verify_OnlyManifestRemoved_ReportsTampering() =>
        await AssertTamperingDetectedAsync(m => m.Remove(EvidenceMemberNames.Manifest), EvidenceMemberNames.Manifest, "missing");

    private async Task AssertTamperingDetectedAsync(Action<Dictionary<string, byte[]>> change, string expectedLocation, string expectedText)
    {
        var members = EvidenceFixture.ExtractMembers(await _given.CreateArchiveAsync(7, 8));
        change(members);

        var result = _given.VerifyEvidence(EvidenceFixture.CreateZip(members));

        result.Verdict.ShouldBe(EvidenceVerdict.Tampered);
        result.Findings.ShouldContain(
            f => f.Location == expectedLocation && f.Description.Contains(expectedText, StringComparison.Ordinal),
            string.Join('\n', result.Findings));
    }
}
