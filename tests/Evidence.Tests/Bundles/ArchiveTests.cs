using Cavra.Actors.Evidence.Bundles;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.Evidence.Tests.Bundles;

/// <summary>Tests that tampering with an evidence archive, which holds a month of bundles, is detected.</summary>
public sealed class ArchiveTests : IDisposable
{
    private readonly Given _given = new();

    public void Dispose() => _given.Dispose();

    [Fact]
    public async Task Untouched_IsIntact_AlsoAgainstTheAnchorFile()
    {
        var result = _given.Verify(await _given.Archive(7, 8), _given.AnchorPath);

        result.Findings.ShouldBeEmpty();
        result.Verdict.ShouldBe(EvidenceVerdict.Intact);
        result.Archive!.Runs.Select(r => r.SessionId).ShouldBe([7L, 8L]);
        result.Notes.ShouldContain($"{_given.AnchorPath}: compared 2 chain heads for these runs");
    }

    [Fact]
    public async Task UnpackedAndPackedAgain_IsIntact()
    {
        var members = Given.Members(await _given.Archive(7, 8)).Select(m => KeyValuePair.Create("month/" + m.Key, m.Value));

        _given.Verify(Given.Zip(members)).Verdict.ShouldBe(EvidenceVerdict.Intact);
    }

    [Fact]
    public async Task RunTakenOut_IsFound() => await Tampered(m => m.Remove("evidence-8.zip"), "evidence-8.zip", "missing");

    [Fact]
    public async Task RunAdded_IsFound()
    {
        var foreign = await _given.Bundle(Given.History(session: new(9)));
        await Tampered(m => m["evidence-9.zip"] = foreign, "evidence-9.zip", "was added");
    }

    [Fact]
    public async Task RunReplacedByAnother_IsFound()
    {
        var foreign = await _given.Bundle(Given.History(session: new(9)));
        await Tampered(m => m["evidence-8.zip"] = foreign, "evidence-8.zip", "is the bundle of run 9");
    }

    [Fact]
    public async Task TableEdited_IsFound() =>
        await Tampered(m => m["runs.csv"] = Given.Utf8("session,requested_by\r\n7,anna\r\n"), "runs.csv", "edited");

    [Fact]
    public async Task EventOfOneRunEdited_SaysWhichRunAndEvent() => await Tampered(
        m =>
        {
            var run = Given.Members(m["evidence-8.zip"]);
            run[EvidenceMemberNames.Events] = Given.Utf8(
                System.Text.Encoding.UTF8.GetString(run[EvidenceMemberNames.Events]).Replace("hello 4", "HELLO 4", StringComparison.Ordinal));
            m["evidence-8.zip"] = Given.Zip(run);
        },
        "evidence-8.zip, events.ndjson, line 4",
        "edited");

    [Fact]
    public async Task ListTakenAway_AsInArchivesOfTheReleaseBefore_IsNotCalledWhole()
    {
        var members = Given.Members(await _given.Archive(7, 8));
        members.Remove(EvidenceMemberNames.Manifest);
        members.Remove(EvidenceMemberNames.Signature);

        var result = _given.Verify(Given.Zip(members));

        result.Verdict.ShouldBe(EvidenceVerdict.Unlisted);
        result.Findings.ShouldBeEmpty();
    }

    [Fact]
    public async Task OnlyTheManifestTakenAway_IsTampered() =>
        await Tampered(m => m.Remove(EvidenceMemberNames.Manifest), EvidenceMemberNames.Manifest, "missing");

    private async Task Tampered(Action<Dictionary<string, byte[]>> change, string where, string what)
    {
        var members = Given.Members(await _given.Archive(7, 8));
        change(members);

        var result = _given.Verify(Given.Zip(members));

        result.Verdict.ShouldBe(EvidenceVerdict.Tampered);
        result.Findings.ShouldContain(
            f => f.Location == where && f.Description.Contains(what, StringComparison.Ordinal), string.Join('\n', result.Findings));
    }
}
