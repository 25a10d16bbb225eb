using Cavra.Actors.Approvals;
using Cavra.Actors.Storage.Approvals;

namespace Cavra.Actors.Storage.Tests.Approvals;

/// <summary>Tests the preview excerpt that approvers see, which shows each distinct change once for all hosts that share it.</summary>
public sealed class PreviewExcerptTests
{
    [Fact]
    public void HostsWithTheSameDifference_StandTogether_AndIdleTasksAreLeftOut()
    {
        const string Same = "ok          Facts\n            -a\n            +b\nchanged     Write\nskipped     Restart\nok=2 changed=1\n";

        var (text, isWhole) = Of(("web-2", Same), ("web-1", Same), ("web-3", "ok          Facts\nok=1 changed=0\n"));

        text.ShouldBe("web-1, web-2:\n-a\n+b\nchanged     Write\nweb-3:\nnothing would change");
        isWhole.ShouldBeTrue();
    }

    /// <summary><c>diff</c> prints the time of the comparison in its header.</summary>
    [Fact]
    public void ComparisonsOfAnotherSecond_StandTogether()
    {
        static string At(int second) => $"--- /etc/a\t2026-12-23 03:24:08 +0000\n+++ -\t2026-12-23 03:24:{second} +0000\n@@ -1 +1 @@\n-a\n+b\n";

        Of(("web-1", At(10)), ("web-2", At(11))).Text.ShouldBe("web-1, web-2:\n--- /etc/a\n+++ -\n@@ -1 +1 @@\n-a\n+b");
    }

    [Fact]
    public void LongDifference_BeginsAtItsBegin_AndSaysThatThereIsMore()
    {
        var (text, isWhole) = Of((null, string.Concat(Enumerable.Range(1, 9000).Select(n => $"+{n}\n"))));

        (text.Length, isWhole).ShouldBe((ApprovalFindings.MaxPreviewLength, false));
        text.ShouldStartWith("+1\n+2\n");
    }

    [Fact]
    public void OutputWhoseBeginningWasNotRead_IsMarkedAsTruncated() =>
        PreviewExcerptBuilder.BuildExcerpt(["""{"data": "+last\n"}"""], totalBytes: 1_000_000)
            .ShouldBe(("[truncated: the beginning of the output is not shown]\n+last", false));

    private static (string Text, bool IsWhole) Of(params (string? Host, string Data)[] printed) => PreviewExcerptBuilder.BuildExcerpt(
        [.. printed.Select(p => JsonSerializer.Serialize(new Dictionary<string, string?>(StringComparer.Ordinal) { ["data"] = p.Data, ["host"] = p.Host }))],
        printed.Sum(p => p.Data.Length));
}
