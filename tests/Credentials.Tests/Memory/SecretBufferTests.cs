namespace Cavra.Actors.Credentials.Memory;

/// <summary>Tests that secrets stay in locked memory and are wiped after use.</summary>
public class SecretBufferTests
{
    [Fact]
    public void E03_ASecret_LiesInPagesThatAreLocked_AndLeftOutOfCoreDumpsAndChildren()
    {
        using var secret = Copy("correct horse"u8);

        var flags = VmFlags(secret);

        flags.ShouldContain("lo", "locked: never on swap");
        flags.ShouldContain("dd", "left out of core dumps");
        flags.ShouldContain("dc", "not copied into a child");
    }

    [Fact]
    public void AWipedSecret_IsGone_AndCannotBeReadAgain()
    {
        var secret = Copy("correct horse"u8);

        secret.Wipe();
        secret.Wipe();

        Should.Throw<ObjectDisposedException>(() => secret.GetSpan().Length);
    }

    [Fact]
    public void AShortenedSecret_KeepsNothingOfItsEnd()
    {
        using var secret = Copy("correct horse\n"u8);

        var whole = secret.GetSpan();
        secret.Truncate(13);

        secret.GetSpan().SequenceEqual("correct horse"u8).ShouldBeTrue();
        whole[13].ShouldBe((byte)0);
    }

    [Fact]
    public async Task AStreamBeyondTheLimit_IsRefusedWhole()
    {
        using var fits = await SecretBuffer.ReadToEndAsync(new MemoryStream(new byte[10]), 10, CancellationToken.None);
        fits!.Length.ShouldBe(10);
        (await SecretBuffer.ReadToEndAsync(new MemoryStream(new byte[11]), 10, CancellationToken.None)).ShouldBeNull();
    }

    [Fact]
    public void ASecret_NeverPrintsItself()
    {
        using var secret = Copy("correct horse"u8);

        $"{secret}".ShouldBe("SecretBuffer { 13 bytes }");
    }

    private static SecretBuffer Copy(ReadOnlySpan<byte> bytes)
    {
        var secret = SecretBuffer.Create(bytes.Length);
        bytes.CopyTo(secret.GetSpan());
        return secret;
    }

    private static string[] VmFlags(SecretBuffer secret)
    {
        using var pin = secret.Pin();
        long address;
        unsafe
        {
            address = (long)pin.Pointer;
        }

        var inside = false;
        foreach (var line in File.ReadLines("/proc/self/smaps"))
        {
            if (
                line.IndexOf('-', StringComparison.Ordinal) is > 0 and var dash
                && long.TryParse(line.AsSpan(0, dash), NumberStyles.HexNumber, CultureInfo.InvariantCulture, out var from)
            )
                inside =
                    address >= from
                    && address
                        < long.Parse(
                            line.AsSpan(dash + 1, line.IndexOf(' ', StringComparison.Ordinal) - dash - 1),
                            NumberStyles.HexNumber,
                            CultureInfo.InvariantCulture
                        );
            else if (inside && line.StartsWith("VmFlags:", StringComparison.Ordinal))
                return line["VmFlags:".Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        }

        return [];
    }
}
