using Cavra.Actors.Approvals;
using Cavra.Actors.Storage.Approvals;

namespace Cavra.Actors.Storage.Tests.Approvals;

/// <summary>Tests the preview excerpt that approvers see, which shows each distinct change once for all hosts that share it.</summary>
public sealed class PreviewExcerptBuilderTests
{
    [Fact]
    public void BuildExcerpt_HostsWithSameDiff_GroupsThem()
    {
        const string SharedOutput = "ok          Facts\n            -a\n            +b\nchanged     Write\nskipped     Restart\nok=2 changed=1\n";

        var (text, isWhole) = BuildExcerpt(("web-2", SharedOutput), ("web-1", SharedOutput), ("web-3", "ok          Facts\nok=1 changed=0\n"));

        text.ShouldBe("web-1, web-2:\n-a\n+b\nchanged     Write\nweb-3:\nnothing would change");
        isWhole.ShouldBeTrue();
    }

    /// <summary><c>diff</c> prints the time of the comparison in its header.</summary>
    [Fact]
    public void BuildExcerpt_DiffsDifferOnlyInTimestamp_GroupsThem()
    {
        static string CreateDiffAtSecond(int second) => $"--- /etc/a\t2026-12-23 03:24:08 +0000\n+++ -\t2026-12-23 03:24:{second} +0000\n@@ -1 +1 @@\n-a\n+b\n";

        BuildExcerpt(("web-1", CreateDiffAtSecond(10)), ("web-2", CreateDiffAtSecond(11))).Text.ShouldBe("web-1, web-2:\n--- /etc/a\n+++ -\n@@ -1 +1 @@\n-a\n+b");
    }

    [Fact]
    public void BuildExcerpt_LongDiff_TruncatesEnd()
    {
        var (text, isWhole) = BuildExcerpt((null, string.Concat(Enumerable.Range(1, 9000).Select(n => $"+{n}\n"))));

        (text.Length, isWhole).ShouldBe((ApprovalFindings.MaxPreviewLength, false));
        text.ShouldStartWith("+1\n+2\n");
    }

    [Fact]
    public void BuildExcerpt_BeginningNotRead_AddsTruncationNotice() =>
        PreviewExcerptBuilder.BuildExcerpt(["""{"data": "+last\n"}"""], totalBytes: 1_000_000)
            .ShouldBe(("[truncated: the beginning of the output is not shown]\n+last", false));

    private static (string Text, bool IsWhole) BuildExcerpt(params (string? Host, string Data)[] outputs) => PreviewExcerptBuilder.BuildExcerpt(
        [.. outputs.Select(p => JsonSerializer.Serialize(new Dictionary<string, string?>(StringComparer.Ordinal) { ["data"] = p.Data, ["host"] = p.Host }))],
        outputs.Sum(p => p.Data.Length));
}
