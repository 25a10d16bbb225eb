using Cavra.Actors.Evidence.Anchors;
using Cavra.Actors.Evidence.Verification;

namespace Cavra.Actors.Evidence.Tests.Anchors;

/// <summary>Tests the append-only anchor file, which detects tampering that a bundle alone cannot reveal.</summary>
public sealed class AnchorFileTests : IDisposable
{
    private readonly Given _given = new();

    public void Dispose() => _given.Dispose();

    [Fact]
    public async Task Lines_NameTheOneBefore_AlsoAfterARestart()
    {
        var first = await _given.AnchorAsync([[], []], Given.T0);
        _given.Reopen();
        _given.Anchors.LastWrittenAt.ShouldBe(Given.T0);
        var third = (await _given.AnchorAsync([[]], Given.T0))[0];
        var lines = _given.AnchorLines();
        lines.ShouldBe([first[0].Text, first[1].Text, third.Text]);
        first[0].PreviousHash.ShouldBe(AnchorLine.GenesisHash);
        (first[1].PreviousHash, third.PreviousHash, third.Number).ShouldBe((first[0].Hash, first[1].Hash, 3));
        lines.ShouldAllBe(l => AnchorLine.Parse(l)!.IsSignedBy(_given.Key.PublicKey));
    }

    [Fact]
    public void File_IsOpenedForAppendOnly_AndPrivate()
    {
        File.GetUnixFileMode(_given.AnchorPath).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
        var flags = Directory
            .EnumerateFiles("/proc/self/fd")
            .Where(f => new FileInfo(f).LinkTarget == _given.AnchorPath)
            .Select(f =>
                Convert.ToInt32(
                    File.ReadLines($"/proc/self/fdinfo/{Path.GetFileName(f)}")
                        .First(l => l.StartsWith("flags:", StringComparison.Ordinal))[6..]
                        .Trim(),
                    8
                )
            );

        // 0x400 is `O_APPEND` and 0x80000 is `O_CLOEXEC`.
        flags.ShouldHaveSingleItem().ShouldSatisfyAllConditions(f => (f & 0x400).ShouldBe(0x400), f => (f & 0x80000).ShouldBe(0x80000));
    }

    [Fact]
    public async Task SecondProcess_WritesAFileOfItsOwn()
    {
        using var second = AnchorFile.Open(_given.Data);
        Path.GetFileName(second.FilePath).ShouldBe("anchor-2.log");
        (await second.AppendAsync(_given.Key, [[]], Given.T0, CancellationToken.None))[0].PreviousHash.ShouldBe(AnchorLine.GenesisHash);
        AnchorFile.EnumerateFiles(_given.Data).Select(Path.GetFileName).ShouldBe(["anchor.log", "anchor-2.log"]);
    }

    [Fact]
    public async Task LineTornByACrash_IsKeptAndPassedOver()
    {
        await _given.AnchorAsync([[]], Given.T0);
        var whole = (await _given.AnchorAsync([[]], Given.T0))[0];
        _given.Anchors.Dispose();
        File.AppendAllText(_given.AnchorPath, whole.Text[..40]);
        _given.Reopen();
        var bundle = await _given.Bundle();
        var lines = _given.AnchorLines();
        lines.Count.ShouldBe(4);
        lines[2].ShouldBe(whole.Text[..40]);
        AnchorLine.Parse(lines[3])!.PreviousHash.ShouldBe(whole.Hash);
        _given.Verify(bundle, _given.AnchorPath).Verdict.ShouldBe(EvidenceVerdict.Intact);
    }

    [Fact]
    public void OtherFileInItsPlace_IsNotGoneOnWith()
    {
        _given.Anchors.Dispose();
        File.WriteAllText(_given.AnchorPath, new string('x', AnchorLine.MaxLength + 1));
        Should.Throw<InvalidDataException>(() => AnchorFile.Open(_given.Data)).Message.ShouldContain("anchor.log");
    }

    [Fact]
    public async Task TailCutInTheDatabase_BeforeTheBundleWasMade_IsFound()
    {
        var whole = Given.History();
        await _given.AnchorAsync([[Given.Head(whole)]], Given.T0);

        // Simulate a database owner who deletes the last events and resets the head. The server then signs the truncated history.
        var bundle = await _given.Bundle(whole[..9]);
        _given.Verify(bundle).Verdict.ShouldBe(EvidenceVerdict.Intact);
        ShouldFind(bundle, "truncated: event 12 was anchored");
    }

    [Fact]
    public async Task HistoryRewrittenInTheDatabase_BeforeTheBundleWasMade_IsFound()
    {
        await _given.AnchorAsync([[Given.Head(Given.History(6))]], Given.T0);
        ShouldFind(await _given.Bundle(Given.History(words: "other")), "history was rewritten: event 6");
    }

    [Fact]
    public async Task SessionThatWentOnAfterTheBundle_IsIntact()
    {
        var bundle = await _given.Bundle(Given.History()[..9]);
        await _given.AnchorAsync([[Given.Head(Given.History())]], Given.T0.AddHours(1));
        _given.Verify(bundle, _given.AnchorPath).Verdict.ShouldBe(EvidenceVerdict.Intact);
    }

    [Theory]
    [InlineData(0, "signature of checkpoint")]
    [InlineData(1, "does not follow checkpoint 1")]
    [InlineData(2, "does not follow checkpoint 0")]
    [InlineData(3, "the bundle's checkpoint (number")]
    [InlineData(4, "does not follow checkpoint 1")]
    public async Task AnchorFileItselfChanged_IsFound(int change, string expected)
    {
        for (var n = 0; n < 3; n++) await _given.AnchorAsync([[new(new(99), n + 1, Given.History()[n].Hash)]], Given.T0);
        var bundle = await _given.Bundle();
        _given.Verify(bundle, _given.AnchorPath).Verdict.ShouldBe(EvidenceVerdict.Intact);
        var lines = _given.AnchorLines();
        switch (change)
        {
            case 0: lines[1] = lines[1].Replace("[99,2", "[98,2", StringComparison.Ordinal); break;
            case 1: lines.RemoveAt(1); break;
            case 2: lines.RemoveAt(0); break;
            case 3: lines.RemoveAt(3); break;
            case 4: (lines[1], lines[2]) = (lines[2], lines[1]); break;
            default: throw new InvalidOperationException();
        }

        _given.Anchors.Dispose();
        File.WriteAllLines(_given.AnchorPath, lines);
        ShouldFind(bundle, expected);
    }

    [Fact]
    public async Task AnchorMemberThatWasKept_StandsForTheFile()
    {
        var kept = Path.Combine(_given.Data.Root, "kept.json");
        File.WriteAllBytes(kept, Given.Members(await _given.Bundle())["anchor.json"]);
        var result = _given.Verify(await _given.Bundle(Given.History(words: "other")), kept);
        result.Verdict.ShouldBe(EvidenceVerdict.Tampered);
        result.Findings[0].Description.ShouldContain("history was rewritten");
        _given.Verify(await _given.Bundle(), kept).Verdict.ShouldBe(EvidenceVerdict.Intact);
    }

    [Fact]
    public async Task FileWithoutCheckpoints_IsFound()
    {
        var empty = Path.Combine(_given.Data.Root, "empty");
        File.WriteAllText(empty, "nothing\n");
        _given.Verify(await _given.Bundle(), empty).Findings[0].Description.ShouldContain("is not an anchor file");
    }

    private void ShouldFind(byte[] bundle, string what)
    {
        var result = _given.Verify(bundle, _given.AnchorPath);
        result.Verdict.ShouldBe(EvidenceVerdict.Tampered);
        result.Findings[0].Description.ShouldContain(what);
    }
}
