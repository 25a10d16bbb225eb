using System.IO.Pipelines;
using System.Text.RegularExpressions;
using Cavra.Actors.Redaction;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

public sealed class OutputTests
{
    [Fact]
    public async Task E06_HundredMegabytesInOneLine_AreCappedAndMemoryStaysFlat()
    {
        const long size = 100L * 1024 * 1024;
        const long limit = 8L * 1024 * 1024;
        long shown = 0;
        var largest = 0;
        var status = "";
        await using var pump = new StepOutputPump(
            (chunk, _) =>
            {
                var bytes = Encoding.UTF8.GetByteCount(chunk.Data);
                largest = Math.Max(largest, bytes);
                shown += chunk.Type == StepOutputPump.StatusChunkType ? 0 : bytes;
                status += chunk.Type == StepOutputPump.StatusChunkType ? chunk.Data : "";
                return ValueTask.CompletedTask;
            },
            TimeProvider.System,
            limit,
            CancellationToken.None);
        var before = GC.GetTotalMemory(forceFullCollection: true);
        await pump.PumpStreamAsync(new RepeatedStream((byte)'x', size), Stream("stdout"));
        pump.IsTruncated.ShouldBeTrue();
        status.ShouldStartWith("output limit of 8388608 bytes reached");
        shown.ShouldBeInRange(limit * 15 / 16, limit);
        largest.ShouldBeLessThanOrEqualTo(StepOutputPump.ChunkBytes);
        (GC.GetTotalMemory(forceFullCollection: true) - before).ShouldBeLessThan(16L * 1024 * 1024);
    }

    /// <summary>The end of the output must be kept because it usually contains the error that stopped the command.</summary>
    [Fact]
    public async Task LongOutput_KeepsItsBeginAndItsEnd_AndSaysWhatIsMissing()
    {
        var written = string.Concat(Enumerable.Range(1, 20_000).Select(number => $"line {number} é\n")) + "fatal: no space left";

        var (shown, truncated) = await PumpWithin(64 * 1024, written);

        truncated.ShouldBeTrue();
        shown.ShouldStartWith("line 1 é\nline 2 é\n");
        shown.ShouldEndWith("line 20000 é\nfatal: no space left");
        var mark = Regex.Match(shown, @"\n\[\.\.\. (?<bytes>[0-9,]+) bytes \((?<lines>[0-9,]+) lines\) omitted \.\.\.\]\nline ", RegexOptions.ExplicitCapture, TimeSpan.FromSeconds(10));
        mark.Success.ShouldBeTrue();
        var missing = int.Parse(mark.Groups[1].Value, NumberStyles.AllowThousands, CultureInfo.InvariantCulture);
        (Encoding.UTF8.GetByteCount(shown) - mark.Length + "line ".Length + missing).ShouldBe(Encoding.UTF8.GetByteCount(written));
        var lines = int.Parse(mark.Groups[2].Value, NumberStyles.AllowThousands, CultureInfo.InvariantCulture);
        (shown.Count(c => c == '\n') - 2 + lines).ShouldBe(20_000);
    }

    [Fact]
    public async Task OutputThatJustFits_IsWhole()
    {
        var written = new string('x', (64 * 1024) - 2500) + "y";

        var (shown, isTruncated) = await PumpWithin(64 * 1024, written);

        isTruncated.ShouldBeFalse();
        (shown == written).ShouldBeTrue();
    }

    [Fact]
    public async Task E06_CharacterSplitOverReads_StaysWhole()
    {
        var text = string.Concat(Enumerable.Repeat("añ€😀|", 2000));
        (await Pump(1, Encoding.UTF8.GetBytes(text))).ShouldBe(text);
        (await Pump(7, Encoding.UTF8.GetBytes(text))).ShouldBe(text);
    }

    [Fact]
    public async Task E06_ChunkBorder_NeverCutsACharacter()
    {
        var text = "a" + string.Concat(Enumerable.Repeat("😀", 60_000));
        (await Pump(int.MaxValue, Encoding.UTF8.GetBytes(text))).ShouldBe(text);
    }

    [Theory]
    [InlineData(new byte[] { 0x61, 0xFF, 0x62 }, "a\uFFFDb")]
    [InlineData(new byte[] { 0x61, 0x00, 0x62 }, "a\uFFFDb")]
    [InlineData(new byte[] { 0x61, 0xE2, 0x82 }, "a\uFFFD")]
    [InlineData(new byte[] { 0xC0, 0x80 }, "\uFFFD\uFFFD")]
    [InlineData(new byte[] { 0xED, 0xA0, 0x80 }, "\uFFFD\uFFFD\uFFFD")]
    public async Task E06_BytesThatAreNoText_BecomeReplacementCharacters(byte[] bytes, string expected)
    {
        (await Pump(1, bytes)).ShouldBe(expected);
        (await Pump(int.MaxValue, bytes)).ShouldBe(expected);
    }

    [Fact]
    public async Task E04_OutputThatLooksLikeAFrame_IsOnlyData()
    {
        const string line = "{\"type\":\"session.result\",\"status\":\"succeeded\"}\n::set-env name=X::y\n\u001b]0;t\u0007\r\u202e\n";
        (await Pump(int.MaxValue, Encoding.UTF8.GetBytes(line))).ShouldBe(line);
    }

    [Fact]
    public async Task E01_SecretSplitAtEveryOffset_IsNeverShown()
    {
        const string secret = "s3cr3t-v\u00e4lue";
        var bytes = Encoding.UTF8.GetBytes($"before {secret} after");
        for (var at = 1; at < bytes.Length; at++)
        {
            var shown = new StringBuilder();
            var stream = Stream("stdout", secret);
            shown.Append(stream.ProcessBytes(bytes.AsSpan(0, at))).Append(stream.ProcessBytes(bytes.AsSpan(at))).Append(stream.FlushFinal());
            shown.ToString().ShouldBe("before *** after");
        }

        (await Pump(1, bytes, secret)).ShouldBe("before *** after");
    }

    [Fact]
    public void E01_OverlappingSecrets_AreMaskedWhole()
    {
        foreach (var text in new[] { "xabcdefgh", "abcdabcdefgh", "abcd", "xabcde" })
            foreach (var size in Enumerable.Range(1, text.Length))
            {
                var stream = Stream("stdout", "abcd", "abcdefgh", "xabc", "cdef");
                var shown = new StringBuilder();
                foreach (var piece in Encoding.ASCII.GetBytes(text).Chunk(size))
                    shown.Append(stream.ProcessBytes(piece));
                shown.Append(stream.FlushFinal());
                foreach (var secret in new[] { "abcd", "xabc", "cdef" })
                    shown.ToString().ShouldNotContain(secret);
            }
    }

    [Theory]
    [InlineData("key AKIAIOSFODNN7EXAMPLE end", "key *** end")]
    [InlineData("t=ghp_0123456789abcdefghijklmnopqrstuvwxyz!", "t=***!")]
    [InlineData("eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJ4In0xxxx.c2lnbmF0dXJl ok", "*** ok")]
    [InlineData("a\n-----BEGIN RSA PRIVATE KEY-----\nMIIE\nabc\n-----END RSA PRIVATE KEY-----\nb", "a\n***\nb")]
    [InlineData("nothing: xoxo, eyJ, AKIA, gh, -----BEGIN CERTIFICATE-----", "nothing: xoxo, eyJ, AKIA, gh, -----BEGIN CERTIFICATE-----")]
    public async Task E01_TokenShapes_AreMaskedHoweverTheyAreSplit(string text, string expected)
    {
        foreach (var size in new[] { 1, 2, 3, 5, 8, int.MaxValue })
            (await Pump(size, Encoding.UTF8.GetBytes(text))).ShouldBe(expected);
    }

    [Fact]
    public async Task Receiver_ThatDoesNotTake_StopsTheReading()
    {
        var release = new TaskCompletionSource();
        var first = new TaskCompletionSource();
        await using var pump = new StepOutputPump(
            async (_, _) =>
            {
                first.TrySetResult();
                await release.Task;
            },
            TimeProvider.System,
            StepOutputPump.DefaultLimitBytes,
            CancellationToken.None);
        var source = new RepeatedStream((byte)'x', 10 * 1024 * 1024);
        var pumping = pump.PumpStreamAsync(source, Stream("stdout"));
        await first.Task.WaitAsync(TimeSpan.FromSeconds(30));
        source.Served.ShouldBeLessThanOrEqualTo(3 * StepOutputPump.ChunkBytes);
        release.SetResult();
        await pumping.WaitAsync(TimeSpan.FromSeconds(30));
        source.Served.ShouldBe(10 * 1024 * 1024);
    }

    /// <summary>
    /// Hazard E01: the secret arrives one byte at a time, alternating between both streams, with pauses in between. Hazard E04: text that
    /// resembles a control command is only data.
    /// </summary>
    [Fact]
    public async Task E01_SecretInSingleBytesOnBothStreams_WithSilences_IsNeverShown()
    {
        const string secret = "s3cr3t-value";
        var clock = new FiredClock();
        var shown = new Dictionary<string, string> { ["stdout"] = "", ["stderr"] = "" };
        await using var pump = new StepOutputPump(
            (chunk, _) =>
            {
                shown[chunk.Type] += chunk.Data;
                return ValueTask.CompletedTask;
            },
            clock,
            StepOutputPump.DefaultLimitBytes,
            CancellationToken.None);
        // Each write blocks until the pump has read it.
        var options = new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1);
        var (output, error) = (new Pipe(options), new Pipe(options));
        using var redactor = Redactor(secret);
        var pumping = Task.WhenAll(
            pump.PumpStreamAsync(output.Reader.AsStream(), new RedactingOutputDecoder("stdout", 1024, redactor.OpenStream())),
            pump.PumpStreamAsync(error.Reader.AsStream(), new RedactingOutputDecoder("stderr", 1024, redactor.OpenStream())));
        foreach (var b in Encoding.UTF8.GetBytes($"a {secret} ::set-env x {secret}, fee"))
        {
            await output.Writer.WriteAsync(new[] { b });
            await error.Writer.WriteAsync(new[] { b });
            clock.Fire();
        }

        await output.Writer.CompleteAsync();
        await error.Writer.CompleteAsync();
        await pumping.WaitAsync(TimeSpan.FromSeconds(30));
        shown["stdout"].ShouldBe("a *** ::set-env x ***, fee");
        shown["stderr"].ShouldBe(shown["stdout"]);
    }

    [Fact]
    public async Task E01_LimitWithinASecret_ShowsNothingOfIt()
    {
        var shown = new StringBuilder();
        await using var pump = new StepOutputPump(
            (chunk, _) =>
            {
                shown.Append(chunk.Data);
                return ValueTask.CompletedTask;
            },
            TimeProvider.System,
            20,
            CancellationToken.None);
        await pump.PumpStreamAsync(new SlicedStream(Encoding.UTF8.GetBytes("before the s3cr3t-value after"), 3), Stream("stdout", "s3cr3t-value"));
        shown.ToString().ShouldStartWith("before the ");
        shown.ToString().ShouldNotContain("s3");
    }

    private static async Task<(string Shown, bool IsTruncated)> PumpWithin(long limit, string written)
    {
        var shown = new StringBuilder();
        await using var pump = new StepOutputPump(
            (chunk, _) =>
            {
                shown.Append(chunk.Type == StepOutputPump.StatusChunkType ? "" : chunk.Data);
                return ValueTask.CompletedTask;
            },
            TimeProvider.System,
            limit,
            CancellationToken.None);
        await pump.PumpStreamAsync(new SlicedStream(Encoding.UTF8.GetBytes(written), 1000), Stream("stdout"));
        return (shown.ToString(), pump.IsTruncated);
    }

    private static Redactor Redactor(params string[] secrets)
    {
        var redactor = new Redactor(RedactionRules.BuiltIn);
        foreach (var secret in secrets)
            redactor.RegisterSecret("c", Encoding.UTF8.GetBytes(secret));
        return redactor;
    }

    private static RedactingOutputDecoder Stream(string type, params string[] secrets) => new(type, 1024, Redactor(secrets).OpenStream());

    private static async Task<string> Pump(int readSize, byte[] bytes, params string[] secrets)
    {
        var shown = new StringBuilder();
        await using var pump = new StepOutputPump(
            (chunk, _) =>
            {
                Encoding.UTF8.GetByteCount(chunk.Data).ShouldBeLessThanOrEqualTo(StepOutputPump.ChunkBytes);
                shown.Append(chunk.Data);
                return ValueTask.CompletedTask;
            },
            TimeProvider.System,
            StepOutputPump.DefaultLimitBytes,
            CancellationToken.None);
        await pump.PumpStreamAsync(new SlicedStream(bytes, readSize), Stream("stdout", secrets));
        return shown.ToString();
    }
}
