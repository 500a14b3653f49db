using System.Text;
using Quorate.ZooKeeper;

namespace Quorate.Growth.Tests.Harness;

/// <summary>
/// Encodes the fields of a request by their types. A string or a byte array is preceded by its length, and a list by its count. An enum is
/// a byte, and an array of objects stands for its elements.
/// </summary>
internal static class Fields
{
    public static byte[] Typed(params object[] fields) => Encode(fields, isJute: false);

    public static byte[] Jute(params object[] fields) => Encode(fields, isJute: true);

    private static byte[] Encode(object[] fields, bool isJute)
    {
        var into = new ByteWriter();
        Write(into, fields, isJute);
        return into.Written.ToArray();
    }

    private static void Write(ByteWriter into, object field, bool isJute)
    {
        switch (field)
        {
            case int number when isJute:
                into.JuteInt(number);
                break;
            case long number when isJute:
                into.JuteLong(number);
                break;
            case int number:
                into.Int32(number);
                break;
            case long number:
                into.Int64(number);
                break;
            case ushort number:
                into.UInt16(number);
                break;
            case byte or bool or Enum:
                into.Byte(Convert.ToByte(field, System.Globalization.CultureInfo.InvariantCulture));
                break;
            case string text:
                Write(into, Encoding.UTF8.GetBytes(text), isJute);
                break;
            case byte[] bytes:
                Write(into, bytes.Length, isJute);
                into.Bytes(bytes);
                break;
            case object[] several:
                foreach (object element in several)
                    Write(into, element, isJute);
                break;
            case System.Collections.IList list:
                Write(into, list.Count, isJute);
                foreach (object element in list)
                    Write(into, element, isJute);
                break;
            default:
                throw new ArgumentException($"A field of type {field.GetType()} has no encoding.", nameof(field));
        }
    }
}
