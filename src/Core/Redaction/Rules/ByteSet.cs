namespace Cavra.Actors.Redaction.Rules;

internal sealed class ByteSet
{
    private readonly bool[] _members = new bool[256];

    internal bool this[byte b] => _members[b];

    internal static ByteSet FromByte(byte b) => new ByteSet().AddRange(b, b);

    internal ByteSet AddRange(byte from, byte to)
    {
        for (int b = from; b <= to; b++)
            _members[b] = true;
        return this;
    }

    internal ByteSet UnionWith(ByteSet other)
    {
        for (var b = 0; b < 256; b++)
            _members[b] |= other._members[b];
        return this;
    }

    internal ByteSet CreateComplement()
    {
        var complement = new ByteSet();
        for (var b = 0; b < 256; b++)
            complement._members[b] = !_members[b];
        return complement;
    }

    internal bool IsEmpty => !_members.Contains(value: true);
}
