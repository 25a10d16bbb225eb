namespace Cavra.Actors.Credentials.Memory;

/// <summary>Tests that secrets stay in locked memory and are wiped after use.</summary>
public class SecretBufferTests
{
    [Fact]
    public void E03_Create_MemoryPages_AreLockedAndExcludedFromDumpsAndForks()
    {
        using var secret = CreateSecret("correct horse"u8);

        var flags = ReadVmFlags(secret);

        flags.ShouldContain("lo", "locked: never on swap");
        flags.ShouldContain("dd", "left out of core dumps");
        flags.ShouldContain("dc", "not copied into a child");
    }

    [Fact]
    public void GetSpan_AfterWipe_ThrowsObjectDisposed()
    {
        var secret = CreateSecret("correct horse"u8);

        secret.Wipe();
        secret.Wipe();

        Should.Throw<ObjectDisposedException>(() => secret.GetSpan().Length);
    }

    [Fact]
    public void Truncate_ShorterLength_ZeroesRemovedBytes()
    {
        using var secret = CreateSecret("correct horse\n"u8);

        var originalSpan = secret.GetSpan();
        secret.Truncate(13);

        secret.GetSpan().SequenceEqual("correct horse"u8).ShouldBeTrue();
        originalSpan[13].ShouldBe((byte)0);
    }

    [Fact]
    public async Task ReadToEnd_StreamOverLimit_ReturnsNull()
    {
        using var withinLimit = await SecretBuffer.ReadToEndAsync(new MemoryStream(new byte[10]), 10, CancellationToken.None);
        withinLimit!.Length.ShouldBe(10);
        (await SecretBuffer.ReadToEndAsync(new MemoryStream(new byte[11]), 10, CancellationToken.None)).ShouldBeNull();
    }

    [Fact]
    public void ToString_AnySecret_ShowsOnlyLength()
    {
        using var secret = CreateSecret("correct horse"u8);

        $"{secret}".ShouldBe("SecretBuffer { 13 bytes }");
    }

    private static SecretBuffer CreateSecret(ReadOnlySpan<byte> bytes)
    {
        var secret = SecretBuffer.Create(bytes.Length);
        bytes.CopyTo(secret.GetSpan());
        return secret;
    }

    private static string[] ReadVmFlags(SecretBuffer secret)
    {
        using var pin = secret.Pin();
        long address;
        unsafe
        {
            address = (long)pin.Pointer;
        }

        var inMapping = false;
        foreach (var line in File.ReadLines("/proc/self/smaps"))
        {
            if (
                line.IndexOf('-', StringComparison.Ordinal) is > 0 and var dash
                && long.TryParse(line.AsSpan(0, dash), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var startAddress)
            )
                inMapping =
                    address >= startAddress
                    && address
                        < long.Parse(
                            line.AsSpan(dash + 1, line.IndexOf(' ', StringComparison.Ordinal) - dash - 1),
                            NumberStyles.HexNumber,
                            CultureInfo.InvariantCulture
                        );
            else if (inMapping && line.StartsWith("VmFlags:", StringComparison.Ordinal))
                return line["VmFlags:".Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        }

        return [];
    }
}
