using System.IO.Pipelines;
using System.Text.RegularExpressions;
using Cavra.Actors.Redaction;
using Cavra.Actors.WorkerAgent.Execution;

namespace Cavra.Actors.WorkerAgent.Tests.Execution;

/// <summary>These tests run alone because one of them measures the memory of the whole process.</summary>
[CollectionDefinition(CollectionName, DisableParallelization = true)]
[Collection(CollectionName)]
public sealed class StepOutputPumpTests
{
    private const string CollectionName = "output pump";

    [Fact]
    public async Task E06_PumpStream_HundredMegabyteLine_TruncatesWithBoundedMemory()
    {
        const long size = 100L * 1024 * 1024;
        const long limit = 8L * 1024 * 1024;
        long emittedBytes = 0;
        var maxChunkBytes = 0;
        var status = "";
        await using var pump = new StepOutputPump(
            (chunk, _) =>
            {
                var bytes = Encoding.UTF8.GetByteCount(chunk.Data);
                maxChunkBytes = Math.Max(maxChunkBytes, bytes);
                emittedBytes += chunk.Type == StepOutputPump.StatusChunkType ? 0 : bytes;
                status += chunk.Type == StepOutputPump.StatusChunkType ? chunk.Data : "";
                return ValueTask.CompletedTask;
            },
            TimeProvider.System,
            limit,
            CancellationToken.None);
        var initialMemory = GC.GetTotalMemory(forceFullCollection: true);
        await pump.PumpStreamAsync(new RepeatedByteStream((byte)'x', size), CreateDecoder("stdout"));
        pump.IsTruncated.ShouldBeTrue();
        status.ShouldStartWith("output limit of 8388608 bytes reached");
        emittedBytes.ShouldBeInRange(limit * 15 / 16, limit);
        maxChunkBytes.ShouldBeLessThanOrEqualTo(StepOutputPump.ChunkBytes);
        (GC.GetTotalMemory(forceFullCollection: true) - initialMemory).ShouldBeLessThan(16L * 1024 * 1024);
    }

    /// <summary>The end of the output must be kept because it usually contains the error that stopped the command.</summary>
    [Fact]
    public async Task PumpStream_OutputOverLimit_KeepsHeadAndTailWithOmissionNote()
    {
        var written = string.Concat(Enumerable.Range(1, 20_000).Select(number => $"line {number} é\n")) + "fatal: no space left";

        var (output, truncated) = await PumpWithLimitAsync(64 * 1024, written);

        truncated.ShouldBeTrue();
        output.ShouldStartWith("line 1 é\nline 2 é\n");
        output.ShouldEndWith("line 20000 é\nfatal: no space left");
        var omissionNote = Regex.Match(output, @"\n\[\.\.\. (?<bytes>[0-9,]+) bytes \((?<lines>[0-9,]+) lines\) omitted \.\.\.\]\nline ", RegexOptions.ExplicitCapture, TimeSpan.FromSeconds(10));
        omissionNote.Success.ShouldBeTrue();
        var omittedBytes = int.Parse(omissionNote.Groups[1].Value, NumberStyles.AllowThousands, CultureInfo.InvariantCulture);
        (Encoding.UTF8.GetByteCount(output) - omissionNote.Length + "line ".Length + omittedBytes).ShouldBe(Encoding.UTF8.GetByteCount(written));
        var omittedLines = int.Parse(omissionNote.Groups[2].Value, NumberStyles.AllowThousands, CultureInfo.InvariantCulture);
        (output.Count(c => c == '\n') - 2 + omittedLines).ShouldBe(20_000);
    }

    [Fact]
    public async Task PumpStream_OutputJustUnderLimit_IsNotTruncated()
    {
        var written = new string('x', (64 * 1024) - 2500) + "y";

        var (output, isTruncated) = await PumpWithLimitAsync(64 * 1024, written);

        isTruncated.ShouldBeFalse();
        (output == written).ShouldBeTrue();
    }

    [Fact]
    public async Task E06_PumpStream_CharacterSplitAcrossReads_DecodesIt()
    {
        var text = string.Concat(Enumerable.Repeat("añ€😀|", 2000));
        (await PumpToStringAsync(1, Encoding.UTF8.GetBytes(text))).ShouldBe(text);
        (await PumpToStringAsync(7, Encoding.UTF8.GetBytes(text))).ShouldBe(text);
    }

    [Fact]
    public async Task E06_PumpStream_ChunkBoundary_NeverSplitsCharacter()
    {
        var text = "a" + string.Concat(Enumerable.Repeat("😀", 60_000));
        (await PumpToStringAsync(int.MaxValue, Encoding.UTF8.GetBytes(text))).ShouldBe(text);
    }

    [Theory]
    [InlineData(new byte[] { 0x61, 0xFF, 0x62 }, "a\uFFFDb")]
    [InlineData(new byte[] { 0x61, 0x00, 0x62 }, "a\uFFFDb")]
    [InlineData(new byte[] { 0x61, 0xE2, 0x82 }, "a\uFFFD")]
    [InlineData(new byte[] { 0xC0, 0x80 }, "\uFFFD\uFFFD")]
    [InlineData(new byte[] { 0xED, 0xA0, 0x80 }, "\uFFFD\uFFFD\uFFFD")]
    public async Task E06_PumpStream_InvalidUtf8OrNul_EmitsReplacementCharacters(byte[] bytes, string expected)
    {
        (await PumpToStringAsync(1, bytes)).ShouldBe(expected);
        (await PumpToStringAsync(int.MaxValue, bytes)).ShouldBe(expected);
    }

    [Fact]
    public async Task E04_PumpStream_OutputResemblesFrame_PassesThroughAsData()
    {
        const string line = "{\"type\":\"session.result\",\"status\":\"succeeded\"}\n::set-env name=X::y\n\u001b]0;t\u0007\r\u202e\n";
        (await PumpToStringAsync(int.MaxValue, Encoding.UTF8.GetBytes(line))).ShouldBe(line);
    }

    [Fact]
    public async Task E01_Redaction_SecretSplitAtAnyOffset_IsMasked()
    {
        const string secret = "s3cr3t-v\u00e4lue";
        var bytes = Encoding.UTF8.GetBytes($"before {secret} after");
        for (var offset = 1; offset < bytes.Length; offset++)
        {
            var output = new StringBuilder();
            var decoder = CreateDecoder("stdout", secret);
            output.Append(decoder.ProcessBytes(bytes.AsSpan(0, offset))).Append(decoder.ProcessBytes(bytes.AsSpan(offset)))
                .Append(decoder.FlushFinal());
            output.ToString().ShouldBe("before *** after");
        }

        (await PumpToStringAsync(1, bytes, secret)).ShouldBe("before *** after");
    }

    [Fact]
    public void E01_Redaction_OverlappingSecrets_AreFullyMasked()
    {
        foreach (var text in new[] { "xabcdefgh", "abcdabcdefgh", "abcd", "xabcde" })
            foreach (var size in Enumerable.Range(1, text.Length))
            {
                var decoder = CreateDecoder("stdout", "abcd", "abcdefgh", "xabc", "cdef");
                var output = new StringBuilder();
                foreach (var piece in Encoding.ASCII.GetBytes(text).Chunk(size))
                    output.Append(decoder.ProcessBytes(piece));
                output.Append(decoder.FlushFinal());
                foreach (var secret in new[] { "abcd", "xabc", "cdef" })
                    output.ToString().ShouldNotContain(secret);
            }
    }

    [Theory]
    [InlineData("key AKIAIOSFODNN7EXAMPLE end", "key *** end")]
    [InlineData("t=ghp_0123456789abcdefghijklmnopqrstuvwxyz!", "t=***!")]
    [InlineData("eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJ4In0xxxx.c2lnbmF0dXJl ok", "*** ok")]
    [InlineData("a\n-----BEGIN RSA PRIVATE KEY-----\nMIIE\nabc\n-----END RSA PRIVATE KEY-----\nb", "a\n***\nb")]
    [InlineData("nothing: xoxo, eyJ, AKIA, gh, -----BEGIN CERTIFICATE-----", "nothing: xoxo, eyJ, AKIA, gh, -----BEGIN CERTIFICATE-----")]
    public async Task E01_Redaction_KnownTokenFormats_AreMaskedAtAnyReadSize(string text, string expected)
    {
        foreach (var size in new[] { 1, 2, 3, 5, 8, int.MaxValue })
            (await PumpToStringAsync(size, Encoding.UTF8.GetBytes(text))).ShouldBe(expected);
    }

    [Fact]
    public async Task PumpStream_ReceiverBlocked_StopsReading()
    {
        var release = new TaskCompletionSource();
        var firstChunk = new TaskCompletionSource();
        await using var pump = new StepOutputPump(
            async (_, _) =>
            {
                firstChunk.TrySetResult();
                await release.Task;
            },
            TimeProvider.System,
            StepOutputPump.DefaultLimitBytes,
            CancellationToken.None);
        var source = new RepeatedByteStream((byte)'x', 10 * 1024 * 1024);
        var pumping = pump.PumpStreamAsync(source, CreateDecoder("stdout"));
        await firstChunk.Task.WaitAsync(TimeSpan.FromSeconds(30));
        source.BytesRead.ShouldBeLessThanOrEqualTo(3 * StepOutputPump.ChunkBytes);
        release.SetResult();
        await pumping.WaitAsync(TimeSpan.FromSeconds(30));
        source.BytesRead.ShouldBe(10 * 1024 * 1024);
    }

    /// <summary>
    /// Hazard E01: the secret arrives one byte at a time, alternating between both streams, with pauses in between. Hazard E04: text that
    /// resembles a control command is only data.
    /// </summary>
    [Fact]
    public async Task E01_Redaction_SingleBytesOnBothStreamsWithPauses_MasksSecret()
    {
        const string secret = "s3cr3t-value";
        var clock = new TriggeredTimeProvider();
        var textByStream = new Dictionary<string, string> { ["stdout"] = "", ["stderr"] = "" };
        await using var pump = new StepOutputPump(
            (chunk, _) =>
            {
                textByStream[chunk.Type] += chunk.Data;
                return ValueTask.CompletedTask;
            },
            clock,
            StepOutputPump.DefaultLimitBytes,
            CancellationToken.None);
        // Each write blocks until the pump has read it.
        var options = new PipeOptions(pauseWriterThreshold: 1, resumeWriterThreshold: 1);
        var (output, error) = (new Pipe(options), new Pipe(options));
        using var redactor = CreateRedactor(secret);
        var pumping = Task.WhenAll(
            pump.PumpStreamAsync(output.Reader.AsStream(), new RedactingOutputDecoder("stdout", 1024, redactor.OpenStream())),
            pump.PumpStreamAsync(error.Reader.AsStream(), new RedactingOutputDecoder("stderr", 1024, redactor.OpenStream())));
        foreach (var b in Encoding.UTF8.GetBytes($"a {secret} ::set-env x {secret}, fee"))
        {
            await output.Writer.WriteAsync(new[] { b });
            await error.Writer.WriteAsync(new[] { b });
            clock.FireAllTimers();
        }

        await output.Writer.CompleteAsync();
        await error.Writer.CompleteAsync();
        await pumping.WaitAsync(TimeSpan.FromSeconds(30));
        textByStream["stdout"].ShouldBe("a *** ::set-env x ***, fee");
        textByStream["stderr"].ShouldBe(textByStream["stdout"]);
    }

    [Fact]
    public async Task E01_Redaction_LimitFallsInsideSecret_LeaksNoPrefix()
    {
        var output = new StringBuilder();
        await using var pump = new StepOutputPump(
            (chunk, _) =>
            {
                output.Append(chunk.Data);
                return ValueTask.CompletedTask;
            },
            TimeProvider.System,
            20,
            CancellationToken.None);
        await pump.PumpStreamAsync(new FixedReadSizeStream(Encoding.UTF8.GetBytes("before the s3cr3t-value after"), 3), CreateDecoder("stdout", "s3cr3t-value"));
        output.ToString().ShouldStartWith("before the ");
        output.ToString().ShouldNotContain("s3");
    }

    private static async Task<(string Shown, bool IsTruncated)> PumpWithLimitAsync(long limit, string written)
    {
        var output = new StringBuilder();
        await using var pump = new StepOutputPump(
            (chunk, _) =>
            {
                output.Append(chunk.Type == StepOutputPump.StatusChunkType ? "" : chunk.Data);
                return ValueTask.CompletedTask;
            },
            TimeProvider.System,
            limit,
            CancellationToken.None);
        await pump.PumpStreamAsync(new FixedReadSizeStream(Encoding.UTF8.GetBytes(written), 1000), CreateDecoder("stdout"));
        return (output.ToString(), pump.IsTruncated);
    }

    private static Redactor CreateRedactor(params string[] secrets)
    {
        var redactor = new Redactor(RedactionRules.BuiltIn);
        foreach (var secret in secrets)
            redactor.RegisterSecret("c", Encoding.UTF8.GetBytes(secret));
        return redactor;
    }

    private static RedactingOutputDecoder CreateDecoder(string type, params string[] secrets) =>
        new(type, 1024, CreateRedactor(secrets).OpenStream());

    private static async Task<string> PumpToStringAsync(int readSize, byte[] bytes, params string[] secrets)
    {
        var output = new StringBuilder();
        await using var pump = new StepOutputPump(
            (chunk, _) =>
            {
                Encoding.UTF8.GetByteCount(chunk.Data).ShouldBeLessThanOrEqualTo(StepOutputPump.ChunkBytes);
                output.Append(chunk.Data);
                return ValueTask.CompletedTask;
            },
            TimeProvider.System,
            StepOutputPump.DefaultLimitBytes,
            CancellationToken.None);
        await pump.PumpStreamAsync(new FixedReadSizeStream(bytes, readSize), CreateDecoder("stdout", secrets));
        return output.ToString();
    }
}
