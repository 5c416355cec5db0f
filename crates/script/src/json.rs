//! JSON into and out of Lua.

use std::collections::BTreeMap;

use mlua::{Lua, LuaString, Nil, Table};
use serde_json::{Map, Number, Value};

/// Deeper tables probably contain themselves.
const MAX_DEPTH: usize = 64;

/// Lua's memory limit does not cover JSON, and a table that is used many times is copied as often.
const MAX_ENCODED: usize = 4 << 20;
/// What each value counts towards that, besides its text.
const VALUE_SIZE: usize = 32;
/// What even the smallest map takes in the operator, which keeps a result for each step of each Rollout.
const MAP_SIZE: usize = 640;
/// No annotation is longer.
const MAX_DECODED: usize = 256 << 10;

/// The metatables by which an empty table remembers what it was.
#[derive(Clone)]
pub(crate) struct Json {
    list: Table,
    object: Table,
}

/// A value that JSON cannot hold.
struct Misfit {
    /// `None` where the whole is at fault.
    path: Option<String>,
    why: String,
}

impl Misfit {
    fn here(why: &str) -> Self {
        Self { path: Some(String::new()), why: why.to_owned() }
    }

    fn whole(why: &str) -> Self {
        Self { path: None, why: why.to_owned() }
    }

    fn under(self, parent: &str) -> Self {
        Self { path: self.path.map(|path| format!("{parent}{path}")), ..self }
    }
}

impl Json {
    pub(crate) fn new(lua: &Lua) -> mlua::Result<Self> {
        Ok(Self { list: lua.create_table()?, object: lua.create_table()? })
    }

    /// The global `json`. On an error its functions return nil and a message.
    pub(crate) fn library(&self, lua: &Lua) -> mlua::Result<Table> {
        let (encoder, decoder) = (self.clone(), self.clone());
        let encode = lua.create_function(move |lua, value: mlua::Value| {
            match encoder.encode(&value, "value") {
                Ok(json) => lua.pack_multi(json.to_string()),
                Err(why) => lua.pack_multi((Nil, why)),
            }
        })?;
        let decode = lua.create_function(move |lua, text: LuaString| {
            let text = text.as_bytes();
            if text.len() > MAX_DECODED {
                return lua.pack_multi((Nil, "the text is too long".to_owned()));
            }
            match serde_json::from_slice(&text) {
                Ok(json) => lua.pack_multi(decoder.decode(lua, &json)?),
                Err(error) => lua.pack_multi((Nil, error.to_string())),
            }
        })?;
        lua.create_table_from([("encode", encode), ("decode", decode)])
    }

    pub(crate) fn decode(&self, lua: &Lua, json: &Value) -> mlua::Result<mlua::Value> {
        let marked = |mark: &Table| {
            let table = lua.create_table()?;
            table.set_metatable(Some(mark.clone())).map(|()| table)
        };
        Ok(match json {
            Value::Null => Nil,
            Value::Bool(it) => mlua::Value::Boolean(*it),
            Value::Number(it) => mlua::Value::Number(it.as_f64().unwrap_or_default()),
            Value::String(it) => mlua::Value::String(lua.create_string(it)?),
            Value::Array(items) => {
                let table = marked(&self.list)?;
                for item in items {
                    // A nil would end the list.
                    let item =
                        if item.is_null() { mlua::Value::NULL } else { self.decode(lua, item)? };
                    table.raw_push(item)?;
                }
                mlua::Value::Table(table)
            }
            Value::Object(fields) => {
                let table = marked(&self.object)?;
                for (key, field) in fields {
                    table.raw_set(key.as_str(), self.decode(lua, field)?)?;
                }
                mlua::Value::Table(table)
            }
        })
    }

    /// The error calls the value `name`.
    pub(crate) fn encode(&self, value: &mlua::Value, name: &str) -> Result<Value, String> {
        let mut room = MAX_ENCODED;
        self.value(value, 0, &mut room)
            .map_err(|it| format!("{name}{} {}", it.path.unwrap_or_default(), it.why))
    }

    fn value(&self, value: &mlua::Value, depth: usize, room: &mut usize) -> Result<Value, Misfit> {
        take(room, VALUE_SIZE)?;
        match value {
            _ if value.is_nil() || value.is_null() => Ok(Value::Null),
            mlua::Value::Boolean(it) => Ok((*it).into()),
            mlua::Value::Integer(it) => Ok((*it).into()),
            // `math.ceil(-0.5)` is -0, which the API server would never give back.
            mlua::Value::Number(it) if *it == 0.0 => Ok(0.into()),
            mlua::Value::Number(it) => Number::from_f64(*it)
                .map(Value::Number)
                .ok_or_else(|| Misfit::here("is not a finite number")),
            mlua::Value::String(it) => string(it, room).map(Value::String),
            mlua::Value::Table(_) if depth == MAX_DEPTH => {
                Err(Misfit::whole("contains itself, or is nested too deeply"))
            }
            mlua::Value::Table(it) => self.table(it, depth + 1, room),
            other => Err(Misfit::here(&format!("is a {}", other.type_name()))),
        }
    }

    fn table(&self, table: &Table, depth: usize, room: &mut usize) -> Result<Value, Misfit> {
        let odd_keys = || Misfit::here("must have the keys 1 to n, or only strings as keys");
        let (mut items, mut fields) = (BTreeMap::new(), Map::new());
        for pair in table.pairs::<mlua::Value, mlua::Value>() {
            match pair.map_err(|error| Misfit::here(&error.to_string()))? {
                (mlua::Value::Integer(index), item) => {
                    let item = self.value(&item, depth, room);
                    items.insert(index, item.map_err(|it| it.under(&format!("[{index}]")))?);
                }
                (mlua::Value::String(key), field) => {
                    let key = string(&key, room)?;
                    let field = self.value(&field, depth, room);
                    let field = field.map_err(|it| it.under(&format!(".{key}")))?;
                    fields.insert(key, field);
                }
                _ => return Err(odd_keys()),
            }
        }
        let was = |mark: &Table| table.metatable().as_ref() == Some(mark);
        match (items.is_empty(), fields.is_empty()) {
            (true, true) if was(&self.list) => Ok(Value::Array(Vec::new())),
            (true, true) if !was(&self.object) => Ok(Value::Null),
            (true, _) => take(room, MAP_SIZE).map(|()| fields.into()),
            (false, true) if items.keys().zip(1..).all(|(key, place)| *key == place) => {
                Ok(items.into_values().collect())
            }
            (false, _) => Err(odd_keys()),
        }
    }
}

fn string(text: &LuaString, room: &mut usize) -> Result<String, Misfit> {
    take(room, text.as_bytes().len())?;
    String::from_utf8(text.as_bytes().to_vec()).map_err(|_| Misfit::here("is not UTF-8"))
}

fn take(room: &mut usize, size: usize) -> Result<(), Misfit> {
    *room = room.checked_sub(size).ok_or_else(|| Misfit::whole("is too large"))?;
    Ok(())
}
