namespace Cavra.Actors.Redaction;

/// <summary>Masks what follows <c>NAME=</c> for the variables of <see cref="Redactor.AddSecretVariable"/>.</summary>
public sealed partial class RedactionStream
{
    private bool _isInVariable;

    private void MaskVariables(int start)
    {
        var text = _text.Span;
        for (var index = start; index < text.Length; index++)
        {
            if (!_isInVariable)
            {
                var distance = text[index..].IndexOf((byte)'=');
                if (distance < 0)
                    return;
                index += distance;
                _isInVariable = _redactor.EndsWithSecretVariable(text[..index]);
                if (_isInVariable && _isCounted)
                    _redactor.RecordSecretMatch(int.MaxValue);
                continue;
            }

            // The variables in /proc/PID/environ end with a zero byte.
            var length = text[index..].IndexOfAny("\r\n\0"u8);
            _isInVariable = length < 0;
            var end = _isInVariable ? text.Length : index + length;
            AddMaskedRange(_bufferOffset + index, _bufferOffset + end);
            index = end;
        }
    }
}
