namespace Cavra.Actors.Redaction.Rules;

internal sealed class ByteSet
{
    private readonly bool[] _members = new bool[256];

    internal bool this[byte b] => _members[b];

    internal static ByteSet Of(byte b) => new ByteSet().Add(b, b);

    internal ByteSet Add(byte from, byte to)
    {
        for (int b = from; b <= to; b++)
            _members[b] = true;
        return this;
    }

    internal ByteSet Add(ByteSet other)
    {
        for (var b = 0; b < 256; b++)
            _members[b] |= other._members[b];
        return this;
    }

    internal ByteSet Complement()
    {
        var rest = new ByteSet();
        for (var b = 0; b < 256; b++)
            rest._members[b] = !_members[b];
        return rest;
    }

    internal bool IsEmpty => !_members.Contains(value: true);
}
